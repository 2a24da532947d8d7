// The columns of the node table that describe a distribution beyond its paths and commands.
#include "rescue/advice/node/address.h"
#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

using NodeTexts = std::map<std::string, std::string>;

const NodeTexts::value_type kK3sUnit = {"etc/systemd/system/k3s.service",
                                        "[Service]\nExecStart=/usr/local/bin/k3s server\n"};
const NodeTexts::value_type kRke2Unit = {"usr/lib/systemd/system/rke2-server.service",
                                         "[Service]\nExecStart=/usr/bin/rke2 server\n"};
const NodeTexts::value_type kK0sUnit = {"etc/systemd/system/k0scontroller.service",
                                        "[Service]\nExecStart=/usr/bin/k0s controller\n"};

Layout LayoutWithoutData(const NodeTexts& files) {
  const testing::Volume machine;
  for (const auto& [path, text] : files) machine.Add(path, text);
  const Inventory inventory = TakeInventory(*machine.View());
  REQUIRE(inventory.awaited() != nullptr);
  return *inventory.awaited();
}

TEST_CASE("ANodeThatIsNotMeantToRunEtcdSaysWhy") {
  const auto why = [](const NodeTexts& files) { return LayoutWithoutData(files).without_etcd; };
  const std::string k3s = "etc/rancher/k3s/config.yaml";
  CHECK(why({kK3sUnit, {k3s, "datastore-endpoint: mysql://k3s:secret@db/k3s"}}) ==
        "datastore-endpoint is set");
  CHECK(why({kK3sUnit, {k3s, "disable-etcd: true"}}) == "disable-etcd is set");
  CHECK(why({kK3sUnit, {k3s, "disable-etcd: false"}}).empty());
  const std::string k0s = "etc/k0s/k0s.yaml";
  CHECK(why({kK0sUnit, {k0s, "spec: {storage: {etcd: {externalCluster: {endpoints: [a]}}}}"}})
            .contains("externalCluster"));
  CHECK(why({kK0sUnit, {k0s, "spec: {storage: {etcd: {externalCluster: null}}}"}}).empty());
  const NodeTexts::value_type agent = {"var/lib/rancher/rke2/agent/kubelet.kubeconfig", ""};
  CHECK(why({kRke2Unit, agent}).contains("worker"));
  CHECK(why({kRke2Unit, agent, {"var/lib/rancher/rke2/server/token", ""}}).empty());
  CHECK(why({kRke2Unit,
             agent,
             {"etc/systemd/system/multi-user.target.wants/rke2-server.service", ""}})
            .empty());
  CHECK(why({{"var/system/overlays/a", ""}}).contains("worker"));
  CHECK(why({{"var/system/overlays/a", ""}, {"system/secrets/etcd/ca.crt", ""}}).empty());
}

TEST_CASE("AnEmptiedServerStillKnowsAMemberAndItsCertificates") {
  const std::string key = "var/lib/rancher/k3s/server/tls/etcd/peer-server-client.key";
  const Layout layout = LayoutWithoutData(
      {kK3sUnit, {"etc/rancher/k3s/config.yaml", "server: https://[fd00::2]:6443"}, {key, ""}});
  CHECK(layout.member_hosts == std::vector<std::string>{"fd00::2"});
  CHECK(layout.tls == Variables{{"peer-key-file", key}});
}

TEST_CASE("K3sAdvertisesTheAddressThatItListensOn") {
  const Layout layout =
      LayoutWithoutData({kK3sUnit,
                         {"var/lib/rancher/k3s/server/db/etcd/config",
                          "listen-peer-urls: https://127.0.0.1:2380,https://10.0.0.9:2380"}});
  CHECK(CompareAddress(layout.etcd.value(), "", {"https://10.0.0.5:2380"}) == Address::kMoved);
  CHECK(CompareAddress(layout.etcd.value(), "", {"https://10.0.0.9:2380"}) == Address::kSame);
}

TEST_CASE("TheArgumentsOfMicroK8sUseTheVariablesOfItsSnap") {
  const Layout layout = LayoutWithoutData(
      {{"var/snap/microk8s/current/args/etcd", "--data-dir=${SNAP_COMMON}/other\n"}});
  CHECK(layout.host.kind->name == "microk8s");
  CHECK(layout.data_directory == "var/snap/microk8s/common/other");
}

TEST_CASE("TheResetOfK3sHasTheUnitsOptionsButNoSecret") {
  const Layout layout = LayoutWithoutData(
      {{kK3sUnit.first,
        "[Service]\nExecStart=/usr/local/bin/k3s server '--node-ip' '10.0.0.5' --server "
        "https://10.0.0.1:6443 -t hidden --agent-token=hidden --etcd-s3-secret-key hidden "
        "--kube-apiserver-arg oidc-client-secret=hidden --secrets-encryption "
        "'--node-label=a=(b c)' --data-dir=/big\n"}});
  const std::string steps = TextOf(StepsFor(layout.host, layout.host.kind->procedures.first_start));
  INFO(steps);
  CHECK(
      steps.contains("k3s server --data-dir=/big --node-ip 10.0.0.5 --secrets-encryption "
                     "'--node-label=a=(b c)' --cluster-reset "));
}

}  // namespace
}  // namespace rescue::node
