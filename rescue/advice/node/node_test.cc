#include "rescue/advice/node/node.h"

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

constexpr std::string_view kPodVolume =
    "var/lib/kubelet/pods/u-1/volumes/kubernetes.io~csi/pv/mount";

TEST_CASE("AStatefulSetIsReadFromThePeerUrls") {
  Node node = NodeOfKind(KindOf("gardener"));
  CHECK(
      StopCommand(node).InProse() ==
      "kubectl -n NAMESPACE patch statefulset STATEFULSET --type=merge -p "
      R"('{"spec":{"replicas":0,"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}')"
      " (find NAMESPACE and STATEFULSET: kubectl get statefulsets -A)");
  SECTION("members that disagree show nothing") {
    TakePeerUrls(node, {"https://a-0.a-peer.one.svc:2380", "https://b-0.b-peer.two.svc:2380"});
    CHECK(node == NodeOfKind(KindOf("gardener")));
  }
  SECTION("members that agree") {
    TakePeerUrls(node, {"https://etcd-events-1.etcd-events-peer.shoot--a.svc:2380"});
    CHECK(
        StopCommand(node).shell.starts_with("kubectl -n shoot--a patch statefulset etcd-events "));
  }
}

// A volume may be a copy of one from another namespace, whose members have other URLs.
TEST_CASE("ThePodOfAVolumeCountsMoreThanThePeerUrlsInIt") {
  const testing::Volume worker;
  worker.AddMember(fmt::format("{}/new.etcd", kPodVolume));
  worker.Add(fmt::format("{}/safe_guard", kPodVolume), "shoot--a\n");
  const auto read = [&] {
    Node node = LayoutOnMachine(*worker.View(), fmt::format("/{}/new.etcd", kPodVolume)).host;
    TakePeerUrls(node, {"https://etcd-main-0.etcd-main-peer.shoot--old.svc:2380"});
    return node;
  };
  CHECK(read().name_space == NodeField{"shoot--a", fmt::format("/{}/safe_guard", kPodVolume)});
  worker.Add("var/log/pods/shoot--b_etcd-events-2_u-1/etcd/0.log");
  CHECK(HowToStart(read(), "etcd-main-0").command.shell ==
        "kubectl -n shoot--b patch statefulset etcd-events --type=merge -p "
        R"('{"spec":{"replicas":1,"ordinals":{"start":2},)"
        R"("persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}}')");
}

TEST_CASE("ALocalPathVolumeShowsItsClaim") {
  Node node = NodeOfKind(KindOf("bitnami"));
  TakePod(node, {"shop", "kv-1", "u-1", "", "var/log/pods/shop_kv-1_u-1/etcd"},
          "opt/local-path-provisioner/pvc-7_shop_fast-disk-kv-1/data");
  CHECK(node.claim_template.value == "fast-disk");
}

TEST_CASE("StoppingTheEventsOfKopsLeavesItsMainEtcdRunning") {
  Node node = NodeOfKind(KindOf("kops"));
  CHECK(StopCommand(node).shell.contains("/etcd-CLUSTER*.manifest"));
  TakePeerUrls(node, {"https://etcd-events-a.internal.example.com:2381"});
  CHECK(StopCommand(node).shell == "mv /etc/kubernetes/manifests/etcd-events*.manifest /root/");
}

TEST_CASE("NoStepMovesAManifestThatWasNotFound") {
  const testing::Volume machine;
  machine.AddMember("var/lib/etcd");
  machine.Add("etc/kubernetes/kubelet.conf");
  const auto read = [&] { return LayoutOnMachine(*machine.View(), "/var/lib/etcd").host; };
  REQUIRE(read().kind->name == "kubeadm");
  CHECK(StopCommand(read()).shell == "mv MANIFEST /root/");
  CHECK(HowToStart(read()).command.empty());

  machine.Add("etc/kubernetes/manifests/kube-scheduler.yaml");
  CHECK(StopCommand(read()).empty());
  CHECK(HowToStart(read()).command.empty());
  CHECK(HowToStart(read()).note.ends_with("put it back into /etc/kubernetes/manifests/"));

  machine.Add("home/ops/etcd.yaml.off", rescue::testing::kConstellationManifest);
  const std::string start = "mv /home/ops/etcd.yaml.off /etc/kubernetes/manifests/etcd.yaml";
  CHECK(HowToStart(read()).command.shell == start);
  CHECK(HowToStart(machine.Find().host).command.shell == start);
}

TEST_CASE("ARestartStopsOnlyThisEtcdsContainer") {
  const testing::Volume machine;
  const auto add = [&](const std::string& name, int port) {
    machine.Add(fmt::format("etc/kubernetes/manifests/{}.yaml", name),
                fmt::format("kind: Pod\nspec:\n  containers:\n  - name: kv\n    command: [etcd, "
                            "--data-dir=/srv/{}, --listen-peer-urls=http://0.0.0.0:{}]\n",
                            name, port));
    machine.AddMember("srv/" + name);
  };
  const auto restart = [&] {
    return RestartCommand(LayoutOnMachine(*machine.View(), "/srv/etcd").host).shell;
  };
  add("etcd", 2380);
  CHECK(restart() == "crictl stop $(crictl ps -q --name '^kv$')");
  add("etcd-events", 2382);
  CHECK(restart().starts_with("mv /etc/kubernetes/manifests/etcd.yaml /root/; sleep 30; mv "));
}

TEST_CASE("AUnitIsStoppedOnlyByANameThatWasSeen") {
  const testing::Volume machine;
  machine.AddMember("var/lib/rancher/k3s/server/db/etcd");
  CHECK(StopCommand(machine.Find().host).InProse() ==
        "systemctl stop UNIT (find UNIT: systemctl list-unit-files '*k3s*')");
  machine.Add("etc/systemd/system/k3s-blue.service", "[Service]\nExecStart=/bin/k3s server\n");
  CHECK(machine.Find().host.unit == NodeField{"k3s-blue", "/etc/systemd/system/k3s-blue.service"});
  CHECK(StopCommand(machine.Find().host).InProse() == "systemctl stop k3s-blue");
}

}  // namespace
}  // namespace rescue::node
