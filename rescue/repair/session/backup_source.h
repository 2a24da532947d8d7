// Opens what --from names, for a restore or for a merge. Private to this library.
#pragma once

#include "rescue/repair/session/open_backups.h"

namespace rescue::session {

struct BackupLocation {
  const FileView* files = nullptr;
  const RealFileSystem* local = nullptr;  // `files`, if that is a file system of this machine
  std::string path;
  bool is_on_volume = false;
  std::unique_ptr<OpenBackups> elsewhere = {};  // if it is not on the survivor's own disk

  // Returns true for a data directory or its member/, and false for a directory of backups.
  bool IsMemberDirectory() const;
};

Result<BackupLocation> LocateBackup(const Request& request, const datadir::Target& target);

// As etcd::Inspect, with the backup and its deltas as the supplement. If that may have copied the
// member's damage, it goes back through the store's snapshots, and uses the one that supplies most.
Result<etcd::Findings> InspectWithBackup(const FileView& data, etcd::InspectOptions options,
                                         const backup::Source& source);

// As etcd::Inspect, with the backup of a request to merge as the supplement. Error: kRefused
// "another-past" if records are missing, and the backup has nothing in common with the member.
Result<etcd::Findings> InspectAndMerge(const Request& request, const datadir::Target& target,
                                       etcd::InspectOptions options);

// Error: kRefused "already-repaired" for a merge after a lossy repair that can still be undone.
Status RefuseMergeAfterRepair(const datadir::Target& target, const report::Inspected& member);

}  // namespace rescue::session
