// Finds where the WAL may lack a write that the database has. --force-new-cluster replaces the
// entries above the recorded commit index, even applied ones, with membership changes, and then
// starts a new term.
#pragma once

#include "rescue/etcd/mvcc/alignment.h"

namespace rescue::etcd {

// Returns the last entry between `older` and `newer` that may be such a change, or 0.
std::uint64_t FindForcedChange(const raftlog::Log& log, std::uint64_t older, std::uint64_t newer);

// Returns the last forced change whose replaced writes the compaction may have covered, or 0.
std::uint64_t FindCompactedForcedChange(const raftlog::Log& log, std::span<const WalRequest> window,
                                        std::span<const RevisionRecords> revisions,
                                        std::uint64_t compacted);

}  // namespace rescue::etcd
