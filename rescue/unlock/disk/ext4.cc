#include "rescue/unlock/disk/ext4.h"

#include <fcntl.h>
#include <unistd.h>

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/unlock/disk/partitions.h"

namespace rescue::disk {
namespace {

// Linux, fs/ext4/ext4.h: struct ext4_super_block.
struct Superblock {
  std::uint8_t totals[8];
  ul32 reserved_blocks;
  std::uint8_t counts[12];
  ul32 block_size;  // 0: 1 KiB, 1: 2 KiB ...
  std::uint8_t times[28];
  ul16 magic;
  std::uint8_t more[32];
  ul16 group;  // that this copy is in
  ul32 compatible;
  ul32 incompatible;
  ul32 read_only;
  std::uint8_t rest[916];
  ul32 checksum;
};
static_assert(sizeof(Superblock) == kKiB);
constexpr std::uint64_t kFirst = kKiB;
constexpr std::uint32_t kHasJournal = 4;       // compatible
constexpr std::uint32_t kNeedsRecovery = 4;    // incompatible
constexpr std::uint32_t kHasChecksum = 0x400;  // read_only

std::optional<Superblock> ReadAtPlace(int fd, std::uint64_t at) {
  const Bytes bytes = ReadSome(fd, at, sizeof(Superblock));
  auto block = ByteReader(bytes).Read<Superblock>();
  const bool is_one = block && block->magic == 0xef53 && block->block_size <= 6 &&
                      (at == kFirst || block->group == 1);
  return is_one ? block : std::nullopt;
}

std::optional<Superblock> FindSpare(int fd) {
  for (const std::uint64_t at : kSpareExt4) {
    if (auto spare = ReadAtPlace(fd, at)) return spare;
  }
  return std::nullopt;
}

std::uint32_t ChecksumOf(const Superblock& block) {
  return ~Crc32c(0, BytesOf(block).first(offsetof(Superblock, checksum)));
}

}  // namespace

bool HasWrongExt4Checksum(int fd) {
  const auto block = ReadAtPlace(fd, kFirst);
  return block && (block->read_only & kHasChecksum) != 0 && block->checksum != ChecksumOf(*block);
}

Ext4 LookForExt4(int fd) {
  if (FindSpare(fd)) return Ext4::kHasSpare;
  return ReadAtPlace(fd, kFirst) ? Ext4::kDamaged : Ext4::kNone;
}

std::uint64_t ReadExt4Reserve(const std::string& device) {
  const UniqueFd fd(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  const auto block = ReadAtPlace(fd.get(), kFirst);
  return block ? block->reserved_blocks * (kKiB << block->block_size) : 0;
}

Status MendExt4(const std::string& view) {
  const UniqueFd fd(::open(view.c_str(), O_RDWR | O_CLOEXEC));
  if (!fd) return FailErrno("open", view, errno);
  auto block = FindSpare(fd.get());
  if (!block) return FailErrno("find", "a backup superblock", ENOENT);
  block->group = 0;
  // Only the first one says that the journal has to be replayed; without that, the kernel would
  // throw it away, and what etcd wrote last.
  if ((block->compatible & kHasJournal) != 0) {
    block->incompatible = block->incompatible | kNeedsRecovery;
  }
  const ByteView bytes = BytesOf(*block);
  if ((block->read_only & kHasChecksum) != 0) {
    block->checksum = ChecksumOf(*block);
  }
  const ssize_t put = ::pwrite(fd.get(), bytes.data(), bytes.size(), kFirst);
  if (put != static_cast<ssize_t>(bytes.size()) || ::fsync(fd.get()) != 0) {
    return FailErrno("write", view, errno);
  }
  return {};
}

}  // namespace rescue::disk
