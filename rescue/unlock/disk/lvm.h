// LVM as it lies on the disk, read by ourselves: a volume group is never activated, so groups of
// equal names cannot clash, and nothing is written to it. LVM.md has the layout.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/partitions.h"

namespace rescue::disk {

struct LvmVolume {
  std::string name;
  std::string id;
  // What makes it more than a mapping of extents, which only LVM itself puts together: "thin",
  // "raid1", "snapshot"; empty: nothing does.
  std::string kind;
  std::vector<Stretch> segments;    // in extents; of a simple one: without gaps, in their order
  std::string older_state_of = {};  // a snapshot: of this volume
  // The next activation takes it back to this snapshot: what was written since is gone then.
  std::string merges = {};
  // A write that passes LVM by would damage this snapshot of it.
  std::string snapshot = {};

  bool operator==(const LvmVolume&) const = default;
};

struct LvmDisk {
  std::string id;           // the only link to a device
  std::string device;       // its name on the machine that it belongs to
  std::uint64_t start = 0;  // sectors, of the first extent
  std::uint64_t extents = 0;

  bool operator==(const LvmDisk&) const = default;
};

struct LvmGroup {
  std::string name;
  std::string id;
  std::uint64_t sequence = 0;  // grows with each change
  std::uint64_t extent = 0;    // sectors
  std::vector<LvmDisk> disks;
  std::vector<LvmVolume> volumes;  // that a node can mount; no parts of others
};

// What a physical volume says.
struct LvmMember {
  std::string id;  // as in LvmDisk
  // Nothing: it is in none, or the text is on the group's other disks only.
  std::optional<LvmGroup> group;
};

// `size` of the device, in bytes. Errors: kVolumeRefused "lvm-damaged".
Result<LvmMember> ReadLvmMember(const ReadAt& read, std::uint64_t size);
// A group's text. Errors: as above.
Result<LvmGroup> ParseLvmGroup(std::string_view text);
// Its language: `name { key = value }` with strings, numbers and lists. Sections become objects. The
// error is one line: what is wrong, and where.
std::expected<nlohmann::json, std::string> ParseLvmText(std::string_view text);

// Snapshots are a danger: a write that passes LVM damages them, and a merge that waits throws away
// what is newer as soon as the group is activated. Why nothing may be written to this volume of the
// group, or why the group must not be activated to read it, and the way out; nothing: no reason.
std::optional<Error> RefuseWriting(const LvmGroup& group, const LvmVolume& volume);

}  // namespace rescue::disk
