#include "rescue/unlock/disk/superblock.h"

#include <fcntl.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/unique_fd.h"
#include "rescue/unlock/disk/ext4.h"
#include "tests/support/fixtures.h"
#include "tests/support/skip.h"

namespace rescue::disk {
namespace {

constexpr std::uint64_t kFormattedBytes = 320 * kMiB;  // XFS needs 300 MiB

UniqueFd FormattedWith(std::string_view mkfs) {
  const rescue::testing::TemporaryDirectory directory;
  const std::string path = directory.path() / "volume";
  const std::string command =
      fmt::format("truncate -s {0} {1} && {2} {1}", kFormattedBytes, ShellWord(path), mkfs);
  REQUIRE(std::system(command.c_str()) == 0);  // NOLINT(cert-env33-c): the test's own names
  return UniqueFd(::open(path.c_str(), O_RDWR | O_CLOEXEC));
}

void CheckClaimedSize(const UniqueFd& volume, std::string_view type, std::uint64_t block_bytes) {
  const ClaimedSize size = ReadClaimedSize(volume.get(), type).value();
  CHECK(size.block_bytes == block_bytes);
  CHECK(size.blocks == kFormattedBytes / block_bytes);
}

TEST_CASE("The size and the checksum of ext4 are those that mkfs wrote") {
  rescue::testing::SkipUnlessInstalled("/sbin/mkfs.ext4", "e2fsprogs");
  CheckClaimedSize(FormattedWith("/sbin/mkfs.ext4 -q -b 1024 -O ^64bit"), "ext4", 1024);
  const UniqueFd volume = FormattedWith("/sbin/mkfs.ext4 -q -b 4096 -O 64bit,metadata_csum");
  CheckClaimedSize(volume, "ext4", 4096);
  CHECK_FALSE(HasWrongExt4Checksum(volume.get()));

  REQUIRE(::pwrite(volume.get(), "\x01", 1, 1024 + 0x150) == 1);  // s_blocks_count_hi
  CHECK(ReadClaimedSize(volume.get(), "ext4")->blocks == (1ULL << 32) + kFormattedBytes / 4096);
  CHECK(HasWrongExt4Checksum(volume.get()));
  REQUIRE(::pwrite(volume.get(), "\x50", 1, 1024 + 0x18) == 1);  // s_log_block_size
  CHECK(ReadClaimedSize(volume.get(), "ext4")->block_bytes == 0);
  REQUIRE(::ftruncate(volume.get(), 1100) == 0);
  CHECK_FALSE(ReadClaimedSize(volume.get(), "ext4"));
}

TEST_CASE("The size of XFS is the one that mkfs wrote") {
  rescue::testing::SkipUnlessInstalled("/sbin/mkfs.xfs", "xfsprogs");
  CheckClaimedSize(FormattedWith("/sbin/mkfs.xfs -q -b size=8192"), "xfs", 8192);
}

TEST_CASE("The size of btrfs is the one that mkfs wrote") {
  rescue::testing::SkipUnlessInstalled("/sbin/mkfs.btrfs", "btrfs-progs");
  CheckClaimedSize(FormattedWith("/sbin/mkfs.btrfs -q -s 4096"), "btrfs", 4096);
}

}  // namespace
}  // namespace rescue::disk
