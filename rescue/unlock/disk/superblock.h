// The size that a file system claims to have. libblkid reports it only since version 2.39.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::disk {

struct ClaimedSize {
  std::uint64_t block_bytes = 0;  // 0 if the superblock's value is invalid
  std::uint64_t blocks = 0;
};

// `type` is what libblkid has recognized on the volume: xfs, btrfs, or ext2 to ext4.
Result<ClaimedSize> ReadClaimedSize(int volume, std::string_view type);

}  // namespace rescue::disk
