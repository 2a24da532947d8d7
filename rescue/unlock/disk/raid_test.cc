#include "rescue/unlock/disk/raid.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/unlock/disk/tree.h"
#include "rescue/unlock/disk/tree_testing.h"
#include "tests/support/fixtures.h"

namespace rescue::disk {
namespace {

using testing::Put;
using testing::PutLe;
constexpr std::size_t kData = 1 * kMiB;

struct HalfPlan {
  int role = 0;
  std::uint64_t events = 7;
  std::vector<std::uint16_t> roles = {0, 1};  // 0xfffe: thrown out
  std::uint32_t level = 1;
  std::uint32_t features = 0;
};

// Version 1.2: struct mdp_superblock_1 in Linux' include/uapi/linux/raid/md_p.h; the checksum is
// calc_sb_1_csum's in drivers/md/md.c.
Bytes MakeHalf(const HalfPlan& plan) {
  Bytes disk(2 * kMiB);
  constexpr std::size_t kAt = 4096;
  const auto put = [&](std::size_t at, std::uint64_t value, int size) {
    PutLe(disk, kAt + at, value, size);
  };
  put(0, 0xa92b4efc, 4);
  put(4, 1, 4);
  put(8, plan.features, 4);
  Put(disk, kAt + 16, "0123456789abcdef");
  put(72, plan.level, 4);
  put(80, kMiB / 512, 8);
  put(128, kData / 512, 8);
  put(144, kAt / 512, 8);
  put(160, static_cast<std::uint64_t>(plan.role), 4);
  put(200, plan.events, 8);
  put(220, plan.roles.size(), 4);
  for (std::size_t i = 0; i < plan.roles.size(); ++i) put(256 + 2 * i, plan.roles[i], 2);
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < 256 + 2 * plan.roles.size(); ++i) {
    sum += std::uint64_t(std::to_integer<unsigned>(disk[kAt + i])) << (8 * (i % 4));
  }
  put(216, (sum & 0xffffffff) + (sum >> 32), 4);
  // A swap area, which libblkid knows.
  Put(disk, kData + 4086, "SWAPSPACE2");
  PutLe(disk, kData + 1024, 1, 4);
  PutLe(disk, kData + 1028, 10, 4);
  return disk;
}

// What is seen on these halves, called a, b, ..., as one disk.
std::string ArrayOf(const std::vector<HalfPlan>& halves, const std::string& named = {}) {
  const rescue::testing::TemporaryDirectory directory;
  std::vector<FoundDisk> disks;
  for (std::size_t i = 0; i < halves.size(); ++i) {
    const auto path = directory.path() / std::string(1, static_cast<char>('a' + i));
    rescue::testing::WriteFileBytes(path, MakeHalf(halves[i]));
    disks.push_back(*ExamineDisk(path));
    CHECK(disks.back().content == "linux_raid_member");
  }
  AddVolumes(disks, named.empty() ? named : (directory.path() / named).string());
  const auto array = std::ranges::find_if(
      disks, [](const FoundDisk& disk) { return disk.path.ends_with(":raid1"); });
  return array == disks.end() ? "" : array->content;
}

TEST_CASE("Both halves of a RAID 1 are one disk, a half alone is none") {
  CHECK(ArrayOf({{.role = 0}, {.role = 1}}) == "swap");
  CHECK(ArrayOf({{.role = 1}, {.role = 0}}) == "swap");
  CHECK(ArrayOf({{.role = 0}}) == "raid_half");
}

TEST_CASE("A half of a RAID 1 that was left behind is not used") {
  const HalfPlan survivor{.role = 0, .events = 20, .roles = {0, 0xfffe}};
  CHECK(ArrayOf({survivor, {.role = 1}}) == "swap");
  CHECK(ArrayOf({survivor}) == "swap");
  CHECK(ArrayOf({{.role = 1}}) == "raid_half");
  CHECK(ArrayOf({{.role = 0, .events = 20}, {.role = 1}}) == "raid_half");
  // The machine died between two writes of it.
  CHECK(ArrayOf({{.role = 0, .events = 8}, {.role = 1}}) == "swap");
}

TEST_CASE("Of halves of a RAID 1 that went on without each other, none is chosen for you") {
  const std::vector<HalfPlan> halves = {{.role = 0, .events = 20, .roles = {0, 0xfffe}},
                                        {.role = 1, .events = 30, .roles = {0xfffe, 1}}};
  CHECK(ArrayOf(halves) == "raid_half");
  CHECK(ArrayOf(halves, "a") == "swap");
  CHECK(ArrayOf({{.role = 0}, {.role = 0}, {.role = 1}}) == "raid_half");
  CHECK(ArrayOf({{.role = 0}, {.role = 0}, {.role = 1}}, "b") == "swap");
}

TEST_CASE("Other levels of RAID, and mirrors that are being changed, are for md alone") {
  CHECK(ArrayOf({{.level = 5}, {.role = 1, .level = 5}}).empty());
  CHECK(ArrayOf({{.features = 2}, {.role = 1}}) == "raid_half");
}

}  // namespace
}  // namespace rescue::disk
