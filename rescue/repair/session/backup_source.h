// Opens what --from names, for a restore or for a merge. Private to this library.
#pragma once

#include "rescue/repair/session/open_backups.h"

namespace rescue::session {

struct BackupLocation {
  const FileView* files = nullptr;
  const RealFileSystem* local = nullptr;  // the stored files, if they are on this machine
  std::string path;
  bool is_on_volume = false;
  std::shared_ptr<backup::UnpackCache> cache = {};
  // One of these has `files`: the first if the backup is not on a disk that the caller has open.
  std::unique_ptr<OpenBackups> elsewhere = {};
  std::unique_ptr<backup::BackupFiles> beside = {};
};

// `cache` is that of an earlier call in the same run, or null.
Result<BackupLocation> LocateBackup(const Request& request, const datadir::Target& target,
                                    std::shared_ptr<backup::UnpackCache> cache = {});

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
