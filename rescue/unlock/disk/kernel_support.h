// Tells a file system that the running kernel cannot mount from one that is corrupt. The kernel
// explains a failed mount only in its log, which the rescue image's services may not read.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::disk {

// What the running kernel offers. A fact that could not be read is empty.
struct KernelSupport {
  std::optional<std::pair<int, int>> version;       // {6, 12}
  std::optional<std::set<std::string>> algorithms;  // the names in /proc/crypto
  std::optional<bool> has_ext4_casefold;
  std::uint64_t page_size = 0;  // bytes
};

KernelSupport ReadKernelSupport();

// How many bytes from the start of a volume hold the superblock of any supported file system.
inline constexpr std::uint64_t kSuperblockArea = 68 * kKiB;

struct FailedMount {
  std::string_view type;  // "ext4"
  int error = 0;          // errno
  ByteView start;         // of the volume, up to kSuperblockArea bytes
};

// Names what the kernel lacks, such as "the xfs driver (module xfs)". Returns nothing if no missing
// feature explains the failure.
std::optional<std::string> MissingKernelFeature(const FailedMount& mount,
                                                const KernelSupport& kernel);

// The mount options that leave the quota accounting of an xfs file system as it is, each with a
// comma in front. Linux refuses to change that state on a read-only device.
std::string XfsQuotaOptions(ByteView start);

}  // namespace rescue::disk
