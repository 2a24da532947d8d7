// Admits a backup, or another member's database, as one more source of records.
//
// A record never changes, so any copy of the same history can supply it. A put that is identical in
// both files proves a common history up to its revision, and nothing after the last such put is
// used. Everything but the keys, such as members, users and leases, stays the member's own.
#pragma once

#include "rescue/etcd/reconstruct/affected_keys.h"
#include "rescue/etcd/reconstruct/leaf_coverage.h"

namespace rescue::etcd {

// The last of `files` is the supplement, which is scanned but not linked yet. `compacted` and
// `coverage` are those of the others; this removes the holes that the supplement fills.
// `was_restored` says that the member's WAL begins with a restore.
Result<SupplementUse> AdmitSupplement(std::span<ScannedFile> files, std::uint64_t compacted,
                                      bool was_restored, Coverage& coverage);

}  // namespace rescue::etcd
