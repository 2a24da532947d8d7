// Compares the key spaces of the two meta pages. A commit only appends revisions and removes the
// records that a compaction has made obsolete, so any other difference is a stale page. This also
// covers records that are older than the WAL.
#pragma once

#include "rescue/etcd/mvcc/backend.h"

namespace rescue::etcd {

// Returns why `newest` cannot have followed from `previous`, or an empty string. It is also empty
// where the previous tree is unusable, which is normal: etcd reuses its pages in the next commit.
Result<std::string> FindImpossibleChange(const bolt::Database& newest,
                                         const bolt::Database& previous, const ReadableFile& file);

}  // namespace rescue::etcd
