// Revisions that are named by the WAL entries that the database has not applied yet.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// Whether a request after the backend names a revision that no write of this log can have made: then
// the revision was raised since, by a rescue, and has to be raised again for the log to lead on.
Result<bool> WasRaisedSince(const FileView& data, const Findings& findings);

// Returns true if `renumbering` changes a request that the backend has not applied.
Result<bool> NeedsRenumbering(const FileView& data, const Findings& findings,
                              const Renumbering& renumbering);

}  // namespace rescue::etcd
