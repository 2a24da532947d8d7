#include "rescue/repair/datadir/node_for_data.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::datadir {
namespace {

TEST_CASE("AHeadlessServiceAloneIsNoSignOfBitnami") {
  const auto caution = [](const char* data_dir) {
    node::Layout layout;
    layout.host = node::NodeOfKind(node::KindOf("statefulset"));
    layout.data_directory = "volumes/csi/pvc-1/mount/data";
    layout.etcd.emplace().initial_advertise_peer_urls = {"http://kv-0.kv-headless.shop.svc:2380"};
    layout.etcd->data_dir = data_dir;
    return NodeForData(layout, rescue::testing::MemoryFileSystem()).kind->procedures.undone_by;
  };
  CHECK(caution("/bitnami/etcd/data").contains("disaster recovery"));
  CHECK(caution("/var/run/etcd/data").empty());
}

TEST_CASE("TheNewestKeysShowWhetherTheDataIsOfKubernetes") {
  const auto look = [](const char* key) {
    rescue::testing::MemoryFileSystem files;
    files.AddFile(
        etcd::kBackendPath,
        etcd::testing::MakeBackend(etcd::testing::History().Put(key, "x").Put("a", "x")).bytes());
    return HasKubernetesKeys(files);
  };
  CHECK(look("/registry/leases/kube-node-lease/a").is_yes());
  CHECK(look("/service/postgres/leader").is_no());
  CHECK(HasKubernetesKeys(rescue::testing::MemoryFileSystem()).is_unknown());
}

}  // namespace
}  // namespace rescue::datadir
