// Inspects a member with a backup or another member, which supplies the records that it has lost.
#pragma once

#include "rescue/repair/backups/open_backups.h"

namespace rescue::session {

// As etcd::Inspect, with the backup and its deltas as the supplement. If that may have copied the
// member's damage, it goes back through the store's snapshots, and uses the one that supplies most.
Result<etcd::Findings> InspectWithBackup(const FileView& data, etcd::InspectOptions options,
                                         const backup::Source& source);

// As etcd::Inspect, with the backup of a request to merge as the supplement. Error: kRefused
// "another-past" if records are missing, and the backup has nothing in common with the member.
Result<etcd::Findings> InspectAndMerge(const Request& request, const datadir::Target& target,
                                       const etcd::InspectOptions& options);

}  // namespace rescue::session
