// Checks that the newest part of a database is what the WAL wrote. This finds the stale pages that a
// torn commit leaves behind and that the structure check accepts.
//
// Only certain evidence counts, because the WAL also holds requests that etcd rejected. Mismatches
// from before an earlier rescue are ignored: that rescue has reported them.
#pragma once

#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/wal_window.h"

namespace rescue::etcd {

struct Mismatch {
  enum class Kind {
    kMissingRevisions,  // between two revisions that the database has
    kCorruptRevision,   // it has another value than the WAL wrote, or lacks some of its records
    kStaleState,        // the last writes or a lease do not fit the consistent index
  };
  Kind kind = Kind::kStaleState;
  std::uint64_t first = 0;  // the revisions that are affected
  std::uint64_t last = 0;
  std::uint64_t writes = 0;  // how many writes are affected at most
  std::string reason;
};

// The database that some revisions come from.
struct RevisionContext {
  std::uint64_t compacted = 0;
  std::uint64_t rescued_at = 0;  // the last WAL entry before the newest rescue, or 0
  bool may_reject = false;       // an alarm is set, or authentication is enabled
};

// Returns the missing and corrupt revisions among `revisions`, which MatchRevisions has matched with
// `window`.
std::vector<Mismatch> FindMismatches(std::span<const WalRequest> window,
                                     std::span<const RevisionRecords> revisions,
                                     const RevisionContext& context);

// Compares the database in `file` with the WAL in `data`: the newest 1,000 requests that it has
// applied, or all after entry `since` if those are more.
Result<std::vector<Mismatch>> CheckAgainstWal(const FileView& data, const raftlog::Log& log,
                                              const ReadableFile& file, const Backend& backend,
                                              std::uint64_t since);

// Returns the newest revisions of a database, newest first. Corrupt pages are skipped.
Result<std::vector<RevisionRecords>> ReadNewestRevisions(const bolt::Database& database,
                                                         const WindowLimits& limits);

}  // namespace rescue::etcd
