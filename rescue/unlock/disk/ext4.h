// ext4's superblock: the first one, and the copies that begin some of its groups. Where the first is
// damaged, the file system is still read, through a view on which a copy has taken its place.
// libext2fs would add 261 KiB to the static binary, only to write this one KiB.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::disk {

// Where the second group begins, with blocks of 4, 2 and 1 KiB.
inline constexpr std::uint64_t kSpareExt4[] = {128 * kMiB, 32 * kMiB, 8193 * kKiB};

// Of a disk that libblkid does not know: whether it has, or had, an ext4.
enum class Ext4 { kNone, kDamaged, kHasSpare };
Ext4 LookForExt4(int fd);

// Whether the first superblock has a checksum that does not match it.
bool HasWrongExt4Checksum(int fd);

// Returns the bytes that only root may use; 0 for any other file system.
std::uint64_t ReadExt4Reserve(const std::string& device);

// Puts the spare superblock in the place of the first one. For views alone: e2fsck does more.
Status MendExt4(const std::string& view);

}  // namespace rescue::disk
