// Revisions that are named by the WAL entries that the database has not applied yet.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// Whether a request after the backend names a revision that no write of this log can have made: then
// the revision was raised since, by a rescue, and has to be raised again for the log to lead on.
Result<bool> WasRaisedSince(const FileView& data, const Findings& findings);

// Returns the entry of the newest rescue in the WAL if the database is from before it, or else 0.
std::uint64_t FindUnappliedRescue(const Findings& findings);

// The guards of transactions that name a revision which the entries before them cannot reach.
struct UnreachedGuards {
  std::uint64_t last_entry = 0;
  std::uint64_t bump = 0;  // the smallest one that explains them all
  // The first one that no multiple of kRevisionUnit explains, or 0. It cannot be renumbered.
  std::uint64_t unexplained_entry = 0;
};
Result<UnreachedGuards> FindUnreachedGuards(const FileView& data, const Findings& findings);

// Returns true if `renumbering` changes a request that the backend has not applied.
Result<bool> NeedsRenumbering(const FileView& data, const Findings& findings,
                              const Renumbering& renumbering);

}  // namespace rescue::etcd
