// Partition tables as they lie on a disk: GPT and MBR. For disks and image files whose partitions
// the kernel does not show. libblkid, which says that there is a table, does not do here: it reads
// files only, finds nothing on a copy that was cut off, leaves out without a word what lies where it
// cannot be, and takes as much memory as a header asks for.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::disk {

// Bytes of a disk, or of what is made of disks; fewer than asked for only at its end.
using ReadAt = std::function<Result<Bytes>(std::uint64_t offset, std::uint64_t size)>;
Result<ReadAt> OpenReader(const std::string& path);
// The same of an open file, for marks that may be anywhere: what cannot be read is not there.
Bytes ReadSome(int fd, std::uint64_t offset, std::uint64_t size);

// zlib's.
std::uint32_t Crc32(ByteView bytes, std::uint32_t start = 0);

inline constexpr std::string_view kBeyondTheEnd =
    "the partition extends beyond the end of the disk: the disk is truncated or the partition "
    "table was modified";

// Where a part of a volume lies, in sectors of 512 bytes, as device-mapper's tables say it. LVM
// counts extents.
struct Stretch {
  std::uint64_t start = 0;
  std::uint64_t length = 0;
  std::uint64_t stripe = 0;  // that lie together on one disk; 0: all of them, on each disk
  struct Area {
    std::size_t below = 0;  // in FoundDisk::below, or LvmGroup::disks
    std::uint64_t start = 0;
    bool operator==(const Area&) const = default;
  };
  std::vector<Area> areas;

  bool operator==(const Stretch&) const = default;
};

struct Partition {
  int number = 0;
  std::uint64_t start = 0;  // bytes
  std::uint64_t size = 0;   // bytes
  std::string fault;        // why it is not to be used: "it reaches beyond the end of the disk"
  std::string name = {};    // "EPHEMERAL"; only a GPT has names
  std::string id = {};      // its UUID, as blkid's PARTUUID
  std::string table = {};   // its disk's, as PTUUID
  bool is_spare = false;  // firmware and kernels find no table on this disk: only its copy is left

  bool operator==(const Partition&) const = default;
};

// `disk_size` in bytes. The second copy of a GPT is used when the first is damaged. Errors:
// kVolumeRefused "partition-table" (both copies are damaged, it has more entries than any tool
// writes, or its chain of logical partitions does not end).
Result<std::vector<Partition>> ReadPartitions(const ReadAt& read, std::uint64_t disk_size);

// What its disk's table says about an open partition that the kernel shows; nothing when it is none.
std::optional<Partition> EntryOf(int partition);

}  // namespace rescue::disk
