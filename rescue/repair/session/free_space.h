// Makes room on a full volume by deleting disposable files.
//
// Only the file system knows what a deletion frees: blocks may be shared, or go to root's reserve.
// So the files are first deleted on the copy-on-write overlay, until the free space is enough. The
// same files are later deleted on the disk.
#pragma once

#include "rescue/repair/datadir/full_disk.h"
#include "rescue/repair/session/disposable_files.h"
#include "rescue/unlock/disk/volume.h"

namespace rescue::session {

struct RoomWanted {
  std::uint64_t for_plan = 0;  // bytes for its new files and its undo journal
  datadir::KeptFiles kept;
};

class FreeSpace {
 public:
  // Nothing at or below the `protected_paths` of the volume is deleted.
  FreeSpace(bool may_delete, std::vector<std::string> protected_paths)
      : may_delete_(may_delete), protected_paths_(std::move(protected_paths)) {}

  // The volume must be a view. Returns true if files were deleted on it.
  Result<bool> MakeRoom(disk::Volume& volume, const datadir::Target& target,
                        const RoomWanted& wanted);
  // Deletes the same files on the disk. Error: kRefused "plan-stale" if one of them has changed.
  Status DeleteOnDisk(disk::Volume& volume);

  // What is missing now for etcd's start, or on a view for the last plan too; nothing if it fits.
  std::optional<report::FullDisk> FindShortage(const disk::Volume& volume,
                                               const datadir::Target& target) const;
  const std::optional<report::FullDisk>& as_found() const { return as_found_; }
  const std::vector<report::PathSize>& deleted() const { return deleted_; }

 private:
  Status Delete(disk::Volume& volume, const report::PathSize& file);
  // Deletes files of this kind until `goal` bytes are free, or none is left.
  Status DeleteUntil(disk::Volume& volume, DisposableFile::Kind kind, std::uint64_t goal);

  const bool may_delete_;
  const std::vector<std::string> protected_paths_;
  RoomWanted wanted_;
  std::optional<report::FullDisk> as_found_;
  std::vector<report::PathSize> largest_;   // after the deletions
  std::vector<DisposableFile> disposable_;  // not deleted yet
  std::vector<report::PathSize> deleted_;
  std::vector<FileStatus> deleted_status_;  // one for each of them
};

}  // namespace rescue::session
