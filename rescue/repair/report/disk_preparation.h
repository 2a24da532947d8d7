// What a rescue does to a disk below etcd's files, before it carries out its plan. Undo takes none
// of it back. disks/disk_preparer.h does the work.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/repair/report/lines.h"

namespace rescue::report {

// Paths in this file are relative to the root of the volume.
struct PathSize {
  std::string path;
  std::uint64_t bytes = 0;
  bool operator==(const PathSize&) const = default;
};

struct CorruptFile {
  std::string path;
  std::vector<ByteRange> sectors;  // that fail their integrity check
};

// A file system with less free space than the rescue and etcd's start need.
struct FullDisk {
  std::uint64_t free = 0;
  std::uint64_t needed = 0;
  std::vector<PathSize> largest;     // what fills it; empty if that was not examined
  std::size_t disposable_files = 0;  // that could be deleted, and were not
  std::uint64_t disposable_bytes = 0;
};

struct DiskPreparation {
  std::uint64_t initialized_bytes = 0;  // at the end of a larger copy
  std::vector<CorruptFile> corrupt;
  bool overwrites_corrupt = false;     // with zeros
  std::optional<FullDisk> full;        // as it was found
  std::vector<PathSize> deleted;       // to make room
  std::vector<PathSize> current_logs;  // those of them that were still in use
  bool is_low_for_kubelet = false;     // the free space that remains

  bool changes_disk() const { return initialized_bytes > 0 || needs_consent(); }
  bool needs_consent() const { return overwrites_corrupt || !deleted.empty(); }
};

inline constexpr std::string_view kMakeRoomByHand =
    "container images can be deleted if the node can pull them again, but nothing in etcd's "
    "directory. Attach the disk to a Linux VM that has a shell, and make room there (see \"A full "
    "disk\" in the manual). A larger copy alone does not help, because its file system keeps its "
    "size";

// Identifies the changes that need consent.
std::string Fingerprint(const DiskPreparation& preparation);

// "4.0 KiB of /var/lib/etcd/member/snap/db failed the disk's integrity check"
std::string DescribeCorruption(const std::vector<CorruptFile>& files);
// "the file system is full: ...", with what fills it.
std::string Describe(const FullDisk& full);
// The step that makes room, in words that fit the command line, a job and the wizard.
std::string DescribeWayToMakeRoom(const FullDisk& full);

// The lines hold before the preparation and after it. Those that need consent have Weight::kBad.
std::vector<AnswerLine> PreparationLines(const DiskPreparation& preparation, bool is_written);
// One line for each deleted file and each corrupt range.
std::vector<AnswerLine> PreparationDetails(const DiskPreparation& preparation, bool is_written);
nlohmann::json ToJson(const DiskPreparation& preparation);

}  // namespace rescue::report
