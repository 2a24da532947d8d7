// Checks that the newest part of a database is what the WAL wrote. This finds the stale pages that a
// torn commit leaves behind and that the structure check accepts.
//
// Only certain evidence counts, because the WAL also holds requests that etcd rejected. Mismatches
// from before an earlier rescue are ignored: that rescue has reported them.
#pragma once

#include "rescue/etcd/mvcc/alignment.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/check_result.h"

namespace rescue::etcd {

// How much of the WAL is compared with the database. etcd commits after 10,000 changes at the
// latest (--backend-batch-limit).
inline constexpr WindowLimits kQuickComparison{2000, 4 * kMiB};
inline constexpr WindowLimits kFullComparison{10'000, 16 * kMiB};

struct Mismatch {
  std::uint64_t writes = 0;  // how many writes are missing or corrupt at least
  std::string reason;
};

struct WalComparison {
  std::vector<Mismatch> mismatches;
  // Inconclusive if a write may be missing, although no mismatch proves that. It never fails.
  CheckResult coverage = CheckResult::Passed();
};

// `alignment` is that of `log` with `database`, and `backend` was read from `database`.
Result<WalComparison> CheckAgainstWal(const FileView& data, const raftlog::Log& log,
                                      const bolt::Database& database, const Backend& backend,
                                      const Alignment& alignment);

}  // namespace rescue::etcd
