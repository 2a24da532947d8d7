// Makes room on a full volume by deleting disposable files.
//
// The files are chosen once, by their sizes, and are first deleted on the copy-on-write overlay,
// where the rehearsal shows whether that was enough. The same files are later deleted on the disk.
#pragma once

#include "rescue/repair/disks/disposable_files.h"
#include "rescue/repair/pipeline/place.h"
#include "rescue/unlock/disk/volume.h"

namespace rescue::session {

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
  std::optional<report::FullDisk> FindShortage(const datadir::Target& target) const;
  const std::optional<report::FullDisk>& as_found() const { return as_found_; }
  // Adds the shortage and the deletions.
  void Describe(report::DiskPreparation& preparation) const;

 private:
  struct Missing {
    std::uint64_t bytes = 0;
    std::uint64_t inodes = 0;
  };
  struct Deleted {
    DisposableFile chosen;
    FileStatus status;
  };

  // Deletes files of this kind until they make up for what is missing, or none is left.
  Status DeleteFor(disk::Volume& volume, DisposableFile::Kind kind, Missing& missing);

  const bool may_delete_;
  const std::vector<std::string> protected_paths_;
  RoomWanted wanted_;
  std::optional<report::FullDisk> as_found_;
  std::vector<report::PathSize> largest_;   // after the deletions
  std::vector<DisposableFile> disposable_;  // not deleted yet
  std::vector<Deleted> deleted_;
  bool is_low_for_kubelet_ = false;
};

}  // namespace rescue::session
