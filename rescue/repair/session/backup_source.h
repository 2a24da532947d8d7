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

// As backup::OpenSource, for a restore. If the backup is a data directory, or an archive of one, the
// steps of the error "data-directory" lead to that data. `old` is the member; it may be null.
Result<backup::Source> OpenForRestore(const datadir::Target& target, const BackupLocation& from,
                                      const BackupOptions& options, const etcd::Findings* old);

// Completes the steps of an error from opening that backup. They do not stop etcd.
Error WithStepsForCopy(const datadir::Target& target, const BackupLocation& from,
                       const BackupOptions& options, const etcd::Findings* old, Error error);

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
