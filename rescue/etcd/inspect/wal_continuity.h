// Does a log continue the history of a backend? Decided by what both hold, not by IDs or terms:
// restores and `etcdctl backup` give new IDs to the same history, etcd 3.4 never updates a term
// that 3.5 left in the backend, and a db that was copied over another one keeps its index.
//
// The newest writes that the log holds up to the backend's consistent index must be the backend's
// newest revisions, with their values. Where the log begins later, what its requests say about
// revisions that their senders had read must be true in the backend.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/mvcc/alignment.h"

namespace rescue::etcd {

enum class Continuity {
  kContinues,
  kDiffers,  // they are of different pasts: the log's entries do not belong on top
  kUnknown,  // nothing in them tells
};

struct HistoryVerdict {
  Continuity answer = Continuity::kUnknown;
  std::string reason;  // what proves it, what differs, or why it cannot be told: half a sentence
  std::uint64_t found = 0;  // writes of the log that were found in the backend
  // Writes that the backend should hold by its index, and does not: etcd 3.5.0 to 3.5.2 may skip
  // them when they are killed (etcd issue 13766).
  std::uint64_t missing = 0;
  // Of users, and not in the backend: etcd forbade them, or skipped them.
  std::uint64_t in_doubt = 0;
  // Revisions that the newest requests name, because their senders had read them, and how many of
  // these the backend never had: what follows from skipped writes. After a restore that is normal,
  // and both are 0.
  std::uint64_t named = 0;
  std::uint64_t unseen = 0;
  std::uint64_t newest_misfit = 0;  // The newest entry that `missing` counts.

  // A single wrong guard is more likely a client's mistake.
  bool has_failed_guards() const { return unseen > 1; }
};

// The warning for HistoryVerdict::has_failed_guards.
inline constexpr std::string_view kFailedGuards =
    "recent transactions name revisions that their keys never had here. Unless a client is wrong, "
    "etcd has skipped writes, so prefer another member";

// Any log with any backend, a snapshot file's database among them; `files` is what the log was read
// from. It says nothing about whether the log reaches back to the backend: see Log::CanReplayAfter.
// Damaged pages are passed over. Fails only when something could not be read.
Result<HistoryVerdict> CompareHistory(const FileView& files, const raftlog::Log& log,
                                      const bolt::Database& backend, const Alignment& alignment);

}  // namespace rescue::etcd
