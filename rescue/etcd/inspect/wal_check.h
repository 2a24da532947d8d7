// Checks that the newest part of a database is what the WAL wrote. This finds the stale pages that a
// torn commit leaves behind and that the structure check accepts.
//
// Only certain evidence counts, because the WAL also holds requests that etcd rejected. Mismatches
// from before an earlier rescue are ignored: that rescue has reported them.
#pragma once

#include "rescue/etcd/mvcc/alignment.h"
#include "rescue/etcd/mvcc/backend.h"

namespace rescue::etcd {

struct Mismatch {
  std::uint64_t writes = 0;  // how many writes are missing or corrupt at least
  std::string reason;
};

// `alignment` is that of `log` with `database`, and `backend` was read from `database`.
Result<std::vector<Mismatch>> CheckAgainstWal(const raftlog::Log& log,
                                              const bolt::Database& database,
                                              const Backend& backend, const Alignment& alignment);

}  // namespace rescue::etcd
