// Compares the key spaces of the two meta pages. A commit only appends revisions and removes the
// records that a compaction has made obsolete, so any other difference is a stale or reused page.
// This also covers records that are older than the WAL.
#pragma once

#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/check_result.h"

namespace rescue::etcd {

// Passes if `newest` can have followed from `previous`. It never fails: the pages of the previous
// commit are free, and etcd overwrites them during the next one.
Result<CheckResult> CompareCommits(const bolt::Database& newest, const bolt::Database& previous,
                                   const ReadableFile& file);

}  // namespace rescue::etcd
