#include "rescue/advice/node/installed.h"

#include "rescue/advice/node/etcdctl.h"
#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

Node WithPrograms(const testing::Volume& node, const std::string& data) {
  const auto view = node.View();
  Layout layout = LayoutOnMachine(*view, data);
  layout.host.installed = FindInstalledPrograms(*view, layout, "");
  return layout.host;
}

TEST_CASE("AStepSaysHowToGetAMissingCrictl") {
  const testing::Volume node;
  node.Add("etc/kubernetes/manifests/etcd.yaml", rescue::testing::kConstellationManifest);
  node.AddMember("var/lib/etcd");
  CHECK(EtcdctlOf(WithPrograms(node, "/var/lib/etcd"))
            .install.starts_with("crictl is not installed"));
  node.Add("usr/bin/crictl");
  CHECK(EtcdctlOf(WithPrograms(node, "/var/lib/etcd")).install.empty());
}

TEST_CASE("EtcdctlIsFoundNextToEtcd") {
  const testing::Volume node;
  node.Add("etc/systemd/system/etcd.service",
           "[Service]\nExecStart=/opt/etcd/etcd --data-dir=/srv/kv\n");
  node.AddMember("srv/kv");
  CHECK(EtcdctlOf(WithPrograms(node, "/srv/kv")).install.starts_with("etcdctl is not installed"));
  node.Add("opt/etcd/etcdctl");
  CHECK(EtcdctlOf(WithPrograms(node, "/srv/kv")).program == "/opt/etcd/etcdctl");
}

TEST_CASE("KubeletIsStoppedThroughTheServiceThatTheWorkerHas") {
  const testing::Volume worker;
  CHECK(!FindKubelet(*worker.View(), {}, "").service.is_known());
  worker.Add("usr/local/lib/systemd/system/rke2-server.service");
  worker.Add("etc/systemd/system/multi-user.target.wants/rke2-agent.service");
  const Kubelet kubelet = FindKubelet(*worker.View(), {}, "");
  CHECK(StopCommand({.kubelet = kubelet}).shell.starts_with("systemctl stop rke2-agent; "));
  CHECK(kubelet.crictl.starts_with("/var/lib/rancher/rke2/bin/crictl"));
}

TEST_CASE("AResetOfK0sHasTheNodesDataDirectoryAndIsConfirmed") {
  const testing::Volume node;
  node.Add("etc/systemd/system/k0scontroller.service",
           "[Service]\nExecStart=/usr/bin/k0s controller --data-dir=/data/k0s\n");
  node.AddMember("data/k0s/etcd");
  const Node host = WithPrograms(node, "/data/k0s/etcd");
  const std::string steps = TextOf(StepsFor(host, host.kind->procedures.others));
  const std::size_t reset = steps.find("k0s reset --data-dir=/data/k0s");
  const std::size_t confirmation = steps.find("etcd-rescue diagnose --expect no-data");
  const std::size_t installation = steps.find("k0s install controller --data-dir=/data/k0s");
  CHECK(reset < confirmation);
  CHECK(confirmation < installation);
  CHECK(installation != std::string::npos);
}

}  // namespace
}  // namespace rescue::node
