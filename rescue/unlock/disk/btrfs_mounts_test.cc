#include "rescue/unlock/disk/btrfs_mounts.h"

#include <catch2/catch_test_macros.hpp>
#include <fstream>

#include "tests/support/fixtures.h"

namespace rescue::disk {
namespace {

TEST_CASE("EveryDeviceOfAMountedBtrfsIsFoundAndItsCloneIsNot") {
  const rescue::testing::TemporaryDirectory root;
  for (const char* directory : {"fs/btrfs/41d9/devices/xda2", "fs/btrfs/41d9/devices/xdc",
                                "fs/btrfs/77aa/devices/dm-9", "class/block/dm-9/dm"}) {
    std::filesystem::create_directories(root.path() / directory);
  }
  SystemPaths system;
  system.class_block = root.path() / "class/block";
  system.mountinfo = root.path() / "mountinfo";
  std::ofstream(root.path() / "class/block/dm-9/dm/name") << "home\n";
  std::ofstream(system.mountinfo) << "35 1 0:30 / /home rw - btrfs /dev/mapper/home rw\n"
                                     "36 1 0:31 /@ /run/own rw shared:1 - btrfs /dev/xda2 rw\n";
  CHECK(FindBtrfsMount("xda2", system) == "/run/own");
  CHECK(FindBtrfsMount("xdc", system) == "/run/own");
  CHECK(FindBtrfsMount("dm-9", system) == "/home");
  CHECK(FindBtrfsMount("xdb2", system) == std::nullopt);
}

}  // namespace
}  // namespace rescue::disk
