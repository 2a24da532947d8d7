// Asks the database about the writes and deletions whose outcome the WAL leaves open, such as those
// of a user whose permissions have changed since.
#pragma once

#include "rescue/live/undelete/wal_deletions.h"

namespace rescue::undelete {

// Afterwards, a key that still exists is not listed as deleted, and no life ends with a doubtful
// value: either the database confirms that value, or the life ends with one that is elsewhere.
// `backend` is the one that FindDeletions was given.
Status SettleDoubts(const FileView& data, const raftlog::Log& log,
                    const std::optional<etcd::Backend>& backend, std::vector<DeletedKey>& keys);

}  // namespace rescue::undelete
