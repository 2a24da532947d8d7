#include "rescue/advice/node/data_scan.h"

#include "rescue/advice/node/volume_testing.h"

namespace rescue::node {
namespace {

namespace fs = std::filesystem;

struct ScannedRoot : testing::Volume {
  using Paths = std::vector<std::string>;

  ScanResult Scan(const ScanLimits& limits = {}) const {
    return ScanForData(NodeFiles(*View(), KindOf("kubeadm"), ""), "", limits);
  }
};

TEST_CASE_METHOD(ScannedRoot, "TheScanSkipsSystemTreesAndImageLayers") {
  const Paths expected = {"apps/shop/etcd/data",
                          "big/etcd/app.etcd",
                          "etc/kubernetes/tmp/upgrade/etcd",
                          "home/ops/.local/share/containers/storage/volumes/v/_data",
                          "kv",
                          "usr/local/etcd/data",
                          "var/lib/edge/store"};
  for (const std::string& path : expected) AddMember(path);
  AddMember("usr/share/example");
  AddMember("work/project/build/member-1");
  AddMember("var/lib/docker/overlay2/layer/diff/data");
  Add("var/lib/forum/member/photos/one");
  CHECK(Scan().found == expected);
  CHECK(Scan().stopped_at.empty());
}

TEST_CASE_METHOD(ScannedRoot, "TheScanFollowsNoLink") {
  AddMember("usr/hidden/etcd");
  Add("var/lib/half/other");
  fs::create_directory_symlink("/usr/hidden", directory.path() / "opt");
  fs::create_directory_symlink("/usr/hidden/etcd", directory.path() / "var/lib/etcd");
  fs::create_directory_symlink("/usr/hidden/etcd/member", directory.path() / "var/lib/half/member");
  CHECK(Scan().found.empty());
}

TEST_CASE_METHOD(ScannedRoot, "TheScanNamesANetworkMountAndDoesNotEnterIt") {
  AddMember("mnt/nfs/etcd");
  const ScanResult scan = Scan({.network_mounts = {"mnt/nfs"}});
  CHECK(scan.found.empty());
  CHECK(scan.network_mounts == Paths{"mnt/nfs"});
  CHECK(scan.stopped_at.empty());
  CHECK(Scan({.network_mounts = {"mnt/nfs/etcd"}}).stopped_at == Paths{"mnt/nfs/etcd"});
}

TEST_CASE_METHOD(ScannedRoot, "TheScanSaysWhereALimitHasStoppedIt") {
  AddMember("var/lib/store");
  for (int i = 0; i < 30; ++i) Add(fmt::format("var/lib/mail/{}/letter", i));
  const ScanResult scan = Scan({.directories = 10});
  CHECK(scan.found == Paths{"var/lib/store"});
  CHECK(scan.stopped_at == Paths{"var/lib/mail"});
  CHECK(Scan({.time = std::chrono::milliseconds(0)}).stopped_at.size() == 1);
}

}  // namespace
}  // namespace rescue::node
