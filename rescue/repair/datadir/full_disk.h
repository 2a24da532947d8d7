// Whatever its data say, etcd ends at its first writes where the disk is full. What can go there,
// the least missed first.
#pragma once

#include "rescue/common/base/linked_files.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// etcd preallocates its next WAL segment in full.
inline constexpr std::uint64_t kWalSegmentSize = 64'000'000;
// etcd takes this file for the next WAL segment when it starts, and allocates what it lacks.
inline constexpr std::string_view kSpareSegment = "member/wal/0.tmp";

// What a plan leaves of the space that etcd has allocated already.
struct KeptFiles {
  bool last_segment = true;
  bool spare_segment = true;
};
// Returns the free space that etcd needs to start and to accept writes.
std::uint64_t SpaceToStart(const FileView& data, KeptFiles kept = {});

// Returns the space that K3s and RKE2 need besides, for the copy that they make at each start.
// Releases before 2026 copy the whole data directory.
std::uint64_t SpaceForStartupCopy(const Target& target);

// Returns what etcd's user can still write, to the fuller one of its file systems.
Result<DiskSpace> SpaceForEtcd(const Target& target);

// Returns the steps that free space on this machine, or none if there is enough. `machine` is the
// node's root, as MachineFiles() gives it.
Steps FreeDiskStep(const Target& target, const FileView& machine);

}  // namespace rescue::datadir
