// A restore with option `compact`.
//
// A local snapshot that is plain or unpacked, or a copy, is compacted straight from where it is, and needs free space only
// for the result. Any other backup is first restored to a temporary file: a compaction reads pages
// in the order of the tree, which is too slow through a decompressor or over a network.
#pragma once

#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/bolt/transaction.h"

namespace rescue::backup {

// Returns whether the compaction can read the backup itself.
Result<bool> CompactsDirectly(const Source& source, const RestorePlan& restore);

// Sets Plan::compaction and the free space that the restore needs. The size of the result stays
// unknown for a large backup that has to be unpacked or downloaded first.
Status PlanCompactedRestore(const Source& source, RestorePlan& restore);

// Writes member/snap/db of the new member from the database in `source`, after `commit`, and
// completes the summary. Error: kRefused "no-space".
Status BuildCompactedDatabase(const FileView& source, const bolt::CommitPlan& commit,
                              const Attributes& attributes, FileSystem& member,
                              etcd::CompactionSummary& summary);

}  // namespace rescue::backup
