// What the first bytes of a disk say that it is, and what to do with what cannot be opened.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/header.h"

namespace rescue::disk {

enum class ContentKind {
  kUnknown,      // nothing that is known
  kLuks2,        // also with a header that is damaged beyond use
  kFileSystem,   // ext4, xfs or btrfs without encryption
  kContainer,    // LVM, RAID, LUKS1, BitLocker, ...: something else has to be opened first
  kPartitioned,  // a partition table: the partitions are what is looked at
  kOther,        // known, but never with a data directory on it (swap, another file system)
};

struct Content {
  ContentKind kind = ContentKind::kUnknown;
  std::string word;   // "LUKS2", "LUKS1", else libblkid's: "ext4", "LVM2_member", "gpt"; ""
  std::string uuid;   // of the LUKS header or the file system
  std::string label;  // likewise
  std::optional<Header> header;  // LUKS2, without its area; nothing when both copies are damaged
  std::string why;               // one line: what it is; "" for a LUKS2 header that can be read
  // What to do first, where that is more than the row of its refusal says. Of a file system: before
  // anything is written to it, for it is damaged, and can only be read.
  Prose next;

  bool operator==(const Content&) const = default;
};

inline constexpr std::string_view kNothingKnown = "no LUKS2 header or other known format was found";

// Of the open disk `path`. Reads only.
Content LookInside(int fd, const std::string& path);

// Puts what the reader would have to fill in where a command has this word.
void FillIn(Prose& hint, std::string_view word, const std::string& by);
// Puts the names of a device, or of "/dev/vda3:ubuntu-vg/ubuntu-lv", into a command that says DEVICE
// or VG.
void NameVolume(const std::string& path, Prose& command);

// Errors kVolumeRefused, by name, with what to do first: the first rows of kRefusals.
Status CheckOpenable(const std::string& path, const Content& content);

}  // namespace rescue::disk
