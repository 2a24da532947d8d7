// Linux RAID (md) as it lies on its disks, read by ourselves. Of a mirror each half has all the
// data, at the same place: it is used without md, whose records are never written, so that md finds
// both halves alike and takes them as they are. Other levels are for md alone.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/partitions.h"

namespace rescue::disk {

struct RaidMember {
  std::string array;  // its UUID
  std::uint64_t events =
      0;  // grows with each change of the array; a half that was left behind has fewer
  std::uint64_t start = 0;  // sectors, of the data
  std::uint64_t size = 0;   // sectors, of the array
  int role = -1;            // -1: a spare, or thrown out
  std::set<int> in_use;     // roles whose disks the array lives on
};

// `size` of the device, in bytes. Versions 0.90, 1.0, 1.1 and 1.2. Error: kVolumeRefused "raid": it
// is no mirror, or is being changed into something else.
Result<RaidMember> ReadRaidMember(const ReadAt& read, std::uint64_t size);

}  // namespace rescue::disk
