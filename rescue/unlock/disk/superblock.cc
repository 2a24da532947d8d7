#include "rescue/unlock/disk/superblock.h"

#include <unistd.h>

namespace rescue::disk {
namespace {

template <typename Integer>
Result<std::uint64_t> ReadSuperblockField(int volume, off_t offset) {
  Integer value;
  const ssize_t got = ::pread(volume, &value, sizeof(value), offset);
  if (got == sizeof(value)) return value.Get();
  return FailErrno("read", "the volume's superblock", got < 0 ? errno : EIO);
}

Result<ClaimedSize> ReadExtSize(int volume) {
  constexpr off_t kStart = 1024;
  constexpr std::uint64_t kFeature64Bit = 0x80;
  constexpr std::uint64_t kMaxShift = 6;  // blocks of 64 KiB
  ASSIGN_OR_RETURN(const auto low_blocks, ReadSuperblockField<ul32>(volume, kStart + 4));
  ASSIGN_OR_RETURN(const auto shift, ReadSuperblockField<ul32>(volume, kStart + 24));
  ASSIGN_OR_RETURN(const auto features, ReadSuperblockField<ul32>(volume, kStart + 96));
  ASSIGN_OR_RETURN(const auto high_blocks, ReadSuperblockField<ul32>(volume, kStart + 336));
  return ClaimedSize{shift <= kMaxShift ? kKiB << shift : 0,
                     (features & kFeature64Bit) != 0 ? high_blocks << 32 | low_blocks : low_blocks};
}

Result<ClaimedSize> ReadXfsSize(int volume) {
  ASSIGN_OR_RETURN(const auto block_bytes, ReadSuperblockField<ub32>(volume, 4));
  ASSIGN_OR_RETURN(const auto blocks, ReadSuperblockField<ub64>(volume, 8));
  return ClaimedSize{block_bytes, blocks};
}

Result<ClaimedSize> ReadBtrfsSize(int volume) {
  constexpr off_t kStart = 64 * kKiB;
  ASSIGN_OR_RETURN(const auto bytes, ReadSuperblockField<ul64>(volume, kStart + 112));
  ASSIGN_OR_RETURN(const auto sector_bytes, ReadSuperblockField<ul32>(volume, kStart + 144));
  return ClaimedSize{sector_bytes, sector_bytes == 0 ? 0 : bytes / sector_bytes};
}

}  // namespace

Result<ClaimedSize> ReadClaimedSize(int volume, std::string_view type) {
  if (type == "xfs") return ReadXfsSize(volume);
  if (type == "btrfs") return ReadBtrfsSize(volume);
  return ReadExtSize(volume);
}

}  // namespace rescue::disk
