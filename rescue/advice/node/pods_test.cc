#include "rescue/advice/node/pods.h"

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

TEST_CASE("TheVolumeAndTheLogOfAPodAreFoundOnItsWorker") {
  const testing::Volume worker;
  const std::string mounted = "var/lib/kubelet/pods/u-1/volumes/kubernetes.io~csi/pvc-1/mount/data";
  const std::string local = "var/lib/rancher/k3s/storage/pvc-2_shop_data-kv-etcd-0/data";
  worker.AddMember(mounted);
  worker.AddMember(mounted + "/before-rejoin-1");
  worker.Add("var/log/pods/shop_store-1_u-1/etcd/4.log");
  worker.Add("var/log/pods/shop_store-1_u-1/etcd-metrics/0.log");
  worker.AddMember(local);
  worker.Add("var/lib/kubelet/pods/u-2/etc-hosts");
  worker.Add("var/log/pods/shop_kv-etcd-0_u-2/main/0.log");
  // The volumes of other pods are not searched.
  worker.AddMember("var/lib/kubelet/pods/u-3/volumes/kubernetes.io~nfs/backups");
  worker.Add("var/log/pods/shop_web_u-3/web/0.log");
  CHECK(FindPodData(*worker.View()) == std::vector<PodData>{{local}, {mounted}});

  const Layout layout = LayoutOnMachine(*worker.View(), "/" + mounted);
  REQUIRE(layout.pod);
  CHECK(layout.pod->name == "store-1");
  CHECK(layout.pod->log_directory == "var/log/pods/shop_store-1_u-1/etcd");
  CHECK(layout.host.supervisor() == Supervisor::kStatefulSet);
  CHECK(PodOfDirectory(*worker.View(), local).value().uid == "u-2");
}

TEST_CASE("AnEmptyVolumeHasThePlaceThatEtcdWillRead") {
  const testing::Volume worker;
  const std::string volume = "var/lib/kubelet/pods/u-1/volumes/kubernetes.io~csi/pvc-1/mount";
  const std::string log = "var/log/pods/shop_etcd-0_u-1/etcd/0.log";
  worker.Add(volume + "/lost+found/file");
  worker.Add(log);
  CHECK(FindPodData(*worker.View()).empty());

  worker.Add(log, R"({"msg":"starting an etcd server","name":"etcd-0",)"
                  R"("data-dir":"/bitnami/etcd/data"})");
  CHECK(FindPodData(*worker.View()) == std::vector<PodData>{{volume + "/data", false}});
}

TEST_CASE("OfTwoVolumesWithoutDataOneIsChosenOnlyByEtcdsPath") {
  const testing::Volume worker;
  const std::string data = "var/lib/kubelet/pods/u-1/volumes/kubernetes.io~csi/pvc-1/mount";
  const std::string backups = "var/lib/kubelet/pods/u-1/volumes/kubernetes.io~nfs/restore";
  worker.Add("var/log/pods/shop_etcd-0_u-1/etcd/0.log",
             R"({"msg":"starting an etcd server","data-dir":"/bitnami/etcd/data"})");
  worker.Add(data + "/lost+found/file");
  worker.Add(backups + "/db");
  const auto is_listed = [&] {
    const std::vector<EtcdPod> pods = FindPodsWithoutData(*worker.View());
    return FindPodData(*worker.View()).empty() && pods.size() == 1 &&
           pods.front().candidates == std::vector{data + "/data", backups + "/data"};
  };
  CHECK(is_listed());
  SECTION("one has the path") {
    worker.Add(data + "/data/new_member_envs");
    CHECK(FindPodData(*worker.View()) == std::vector<PodData>{{data + "/data", false}});
    CHECK(FindPodsWithoutData(*worker.View()).empty());
  }
  SECTION("the backups happen to have it") {
    worker.Add(backups + "/data/db");
    CHECK(is_listed());
    worker.Add(data + "/data/new_member_envs");
    CHECK(is_listed());
  }
}

TEST_CASE("ThePartialRestoreOfASidecarIsNotTheMember") {
  const testing::Volume worker;
  const std::string volume = "var/lib/kubelet/pods/u-1/volumes/kubernetes.io~csi/pvc-1/mount";
  worker.Add("var/log/pods/shoot_etcd-main-0_u-1/etcd/0.log");
  worker.AddMember(volume + "/new.etcd.part");
  CHECK(FindPodData(*worker.View()) == std::vector<PodData>{{volume + "/new.etcd", false}});
}

TEST_CASE("APodsHostNameTellsItsStatefulSet") {
  const auto address = ParseSetAddress("kv-etcd-12.kv-etcd-headless.shop.svc.cluster.local");
  REQUIRE(address);
  Node chart = NodeOfKind(KindOf("bitnami"));
  TakePeerUrls(chart, {"http://kv-etcd-1.kv-etcd-headless.shop.svc.cluster.local:2380"});
  CHECK(StopCommand(chart).shell.starts_with("kubectl -n shop patch statefulset kv-etcd "));
  CHECK(TextOf(StepsFor(chart, chart.kind->procedures.others))
            .contains("set env statefulset/kv-etcd ETCD_INITIAL_CLUSTER_STATE=existing"));
  CHECK(ParseSetAddress("etcd-0.example.com").value().name_space.empty());
  for (const char* const other : {"etcd-0", "etcd.svc", "10.0.0.5", "$(x)-0.a.b.svc", "-0.a"}) {
    CHECK_FALSE(ParseSetAddress(other));
  }
}

}  // namespace
}  // namespace rescue::node
