#include "rescue/unlock/disk/kernel_support.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

namespace rescue::disk {
namespace {

using Catch::Matchers::ContainsSubstring;

// The start of a volume with these bytes, and zeros elsewhere.
Bytes VolumeStartWith(std::initializer_list<std::pair<std::size_t, int>> bytes) {
  Bytes start(kSuperblockArea);
  for (const auto& [offset, value] : bytes) start.at(offset) = static_cast<std::byte>(value);
  return start;
}

std::string LackOfLinux61(std::string_view type, int error, const Bytes& start = {}) {
  const KernelSupport kernel{std::pair(6, 1), std::set<std::string>{"crc32c", "sha256"}, false,
                             4096};
  return MissingKernelFeature({type, error, start}, kernel).value_or("");
}

TEST_CASE("AMissingModuleIsNamed") {
  CHECK_THAT(LackOfLinux61("xfs", ENODEV), ContainsSubstring("module xfs"));
  CHECK_THAT(LackOfLinux61("ext2", ENODEV), ContainsSubstring("module ext4"));
  CHECK_THAT(LackOfLinux61("iso9660", ENODEV), ContainsSubstring("module isofs"));
  CHECK_THAT(LackOfLinux61("ext4", ESRCH), ContainsSubstring("module quota_v2"));
  CHECK_THAT(LackOfLinux61("btrfs", ENOENT, VolumeStartWith({{65536 + 196, 1}})),
             ContainsSubstring("module xxhash_generic"));
  CHECK_THAT(LackOfLinux61("btrfs", ENOENT, VolumeStartWith({{65536 + 196, 3}})),
             ContainsSubstring("module blake2b_generic"));
}

TEST_CASE("AFeatureThatTheKernelLacksIsNamed") {
  CHECK_THAT(LackOfLinux61("ext4", EINVAL, VolumeStartWith({{1024 + 98, 2}})),
             ContainsSubstring("casefold"));
  CHECK_THAT(LackOfLinux61("ext4", EINVAL, VolumeStartWith({{1024 + 99, 1}})),
             ContainsSubstring("incompatible 0x1000000"));
  CHECK_THAT(LackOfLinux61("ext4", EINVAL, VolumeStartWith({{1024 + 24, 6}})),
             ContainsSubstring("blocks of 64 KiB"));
  CHECK_THAT(LackOfLinux61("xfs", EINVAL, VolumeStartWith({{101, 5}, {219, 0xab}})),
             ContainsSubstring("parent, which came with Linux 6.10"));
  CHECK_THAT(LackOfLinux61("xfs", EINVAL, VolumeStartWith({{101, 4}})),
             ContainsSubstring("version 4"));
  CHECK_THAT(LackOfLinux61("btrfs", EINVAL, VolumeStartWith({{65536 + 190, 1}})),
             ContainsSubstring("squota"));
}

TEST_CASE("TheKernelIsNotBlamedForWhatItSupports") {
  CHECK(LackOfLinux61("btrfs", ENOENT, VolumeStartWith({{65536 + 196, 2}})).empty());
  CHECK(LackOfLinux61("btrfs", ENOENT, VolumeStartWith({{65536 + 196, 200}})).empty());
  CHECK(LackOfLinux61("xfs", EINVAL, VolumeStartWith({{101, 5}, {219, 0x2b}})).empty());
  CHECK(LackOfLinux61("xfs", EUCLEAN, VolumeStartWith({{101, 5}, {219, 0xab}})).empty());
  CHECK(LackOfLinux61("ext4", EINVAL, VolumeStartWith({{1024 + 96, 0xc2}})).empty());
  CHECK(LackOfLinux61("ext4", EINVAL, Bytes(1025)).empty());
  const Bytes xxhash = VolumeStartWith({{65536 + 196, 1}});
  CHECK_FALSE(MissingKernelFeature({"btrfs", ENOENT, xxhash}, KernelSupport{}));
}

TEST_CASE("XfsQuotaAccountingIsKeptButNotEnforced") {
  CHECK(XfsQuotaOptions(VolumeStartWith({})).empty());
  CHECK(XfsQuotaOptions(VolumeStartWith({{176, 0x06}, {177, 0x0f}})) == ",uqnoenforce,pqnoenforce");
}

}  // namespace
}  // namespace rescue::disk
