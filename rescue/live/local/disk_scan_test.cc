#include "rescue/live/local/disk_scan.h"

#include <catch2/catch_test_macros.hpp>
#include <filesystem>

#include "tests/support/fixtures.h"

namespace rescue::live {
namespace {

namespace fs = std::filesystem;
using Paths = std::vector<std::string>;

struct ScannedRoot {
  rescue::testing::TemporaryDirectory directory;
  std::string path = directory.path().string();

  std::string AddData(const std::string& below) const {
    fs::create_directories(path + below + "/member/wal");
    return path + below;
  }
};

TEST_CASE("TheScanFindsDataBelowTheUsualTreesOnly") {
  const ScannedRoot root;
  const Paths expected = {root.AddData("/home/ops/.local/share/containers/storage/volumes/v/_data"),
                          root.AddData("/kv"), root.AddData("/var/lib/edge/store")};
  root.AddData("/usr/share/example");
  root.AddData("/var/lib/docker/overlay2/layer/diff/data");
  fs::create_directories(root.path + "/var/lib/forum/member/photos");
  const node::DiskScan scan = ScanForData(root.path, {});
  CHECK(scan.found == expected);
  CHECK(scan.stopped_at.empty());
}

TEST_CASE("TheScanFollowsNoLink") {
  const ScannedRoot root;
  const ScannedRoot outside;
  const std::string data = outside.AddData("/etcd");
  fs::create_directories(root.path + "/var/lib/half/other");
  fs::create_directory_symlink(outside.path, root.path + "/var/lib/tree");
  fs::create_directory_symlink(data, root.path + "/var/lib/etcd");
  fs::create_directory_symlink(data + "/member", root.path + "/var/lib/half/member");
  CHECK(ScanForData(root.path, {}).found.empty());
}

TEST_CASE("TheScanNamesANetworkMountAndDoesNotEnterIt") {
  const ScannedRoot root;
  root.AddData("/mnt/nfs/etcd");
  const node::DiskScan scan = ScanForData(root.path, {root.path + "/mnt/nfs"});
  CHECK(scan.found.empty());
  CHECK(scan.network_mounts == Paths{root.path + "/mnt/nfs"});
  CHECK(scan.stopped_at.empty());
  const std::string likely = root.path + "/mnt/nfs/etcd";
  CHECK(ScanForData(root.path, {likely}).stopped_at == Paths{likely});
}

TEST_CASE("TheScanSaysWhereALimitHasStoppedIt") {
  const ScannedRoot root;
  const std::string data = root.AddData("/var/lib/store");
  const std::string large = root.path + "/var/lib/mail";
  for (int i = 0; i < 30; ++i) fs::create_directories(fmt::format("{}/{}", large, i));
  for (const ScanLimits& limits :
       {ScanLimits{.entries_per_directory = 10}, ScanLimits{.waiting_directories = 10}}) {
    const node::DiskScan scan = ScanForData(root.path, {}, limits);
    CHECK(scan.found == Paths{data});
    CHECK(scan.stopped_at == Paths{large});
  }
  CHECK(ScanForData(root.path, {}, {.time = {}}).stopped_at == Paths{root.path});
}

}  // namespace
}  // namespace rescue::live
