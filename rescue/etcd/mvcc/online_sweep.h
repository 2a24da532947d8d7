// Reads the records of a database in the order of their revisions, while etcd may write to it.
#pragma once

#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/etcd/mvcc/keyspace.h"

namespace rescue::etcd {

// Delivers each record once. A compaction may remove records meanwhile, which ReadBoundsBeside shows
// afterwards. A corrupt database gives the error of CannotListKeys.
Status SweepBesideEtcd(const FileView& data, std::string_view path, const OutlineRequest& revisions,
                       const bolt::SweepRequest& request);
std::unexpected<Error> CannotListKeys(std::string_view path);

// Returns the revisions of one commit.
Result<RevisionBounds> ReadBoundsBeside(const FileView& data, std::string_view path);

}  // namespace rescue::etcd
