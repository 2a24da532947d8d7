// Finds and removes the gaps that lost records leave in the history of a key.
//
// At its start, etcd takes a key's version and create revision from the key's oldest record, and
// counts the later ones (restoreIntoIndex in mvcc/kvstore.go). After a gap that count is wrong until
// a compaction has removed the older records and the member has restarted. A member that joins later
// therefore writes other numbers for the same put, and the cluster diverges.
#pragma once

#include "rescue/common/edit/edit.h"
#include "rescue/etcd/bolt/database.h"

namespace rescue::etcd {

struct GapRemoval {
  // Of the newest record that does not follow from its key's previous one; 0 if there is none.
  std::uint64_t revision = 0;
  // They drop the records before each gap, and mark the history up to `revision` as compacted. The
  // newest record of a key always stays. Empty if more than 256 MiB would have to be copied.
  edit::EditList edits;
};

// `path` is the file's name for the edits. Errors: those of reading, and "too-many-keys" (kRefused).
Result<GapRemoval> PlanGapRemoval(const ReadableFile& file, const std::string& path);

// Error "needs-compaction" (kUsage) if there are gaps, but no edits.
Status NeedRemovableGaps(const GapRemoval& gaps);

// Tells the operator which history the edits remove.
std::string DescribeGapRemoval(const GapRemoval& gaps);

}  // namespace rescue::etcd
