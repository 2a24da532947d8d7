// Reads a member's own data, for a plan or for a comparison.
#pragma once

#include "rescue/repair/pipeline/context.h"

namespace rescue::session {

// Calls etcd::Inspect. A merge gives that a backup as its supplement (backups/merge.h).
using Inspector = Result<etcd::Findings> (*)(const Request& request, const datadir::Target& target,
                                             const etcd::InspectOptions& options);
Result<etcd::Findings> InspectAlone(const Request& request, const datadir::Target& target,
                                    const etcd::InspectOptions& options);

// Completes the result of the stage Inspect, and returns its line.
Result<std::string> InspectMember(const Context& context, const datadir::Target& target,
                                  Inspected& result, Inspector inspect = InspectAlone);

// What `compare` needs to know of a survivor.
etcd::Copy SummaryOf(const datadir::Target& target, const etcd::Findings& findings);
// The key space of an open survivor at a revision that others have, too. With `amends`, it is that
// of the recovered database, from which a rescue would start.
Result<etcd::KeySpaceHash> HashAt(const datadir::Target& target, const std::string& backend_path,
                                  const edit::EditList& amends, const etcd::CommonRevision& common);

}  // namespace rescue::session
