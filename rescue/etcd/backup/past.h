// Compares the snapshots in one place. There may be hundreds, so etcd::MatchKeys is
// given only as many of their records as it takes.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/compare/key_match.h"
#include "rescue/etcd/compare/parting.h"

namespace rescue::backup {

// The evidence for etcd::RelationOf. Errors: those of bolt ("kDataDamaged") and of reading.
Result<etcd::KeyMatch> MatchSnapshots(const bolt::Database& one, const bolt::Database& other);

// The same comparison for a database that etcd may be writing to. An error proves nothing.
Result<etcd::KeyMatch> MatchMember(const FileView& data, std::string_view path,
                                   const bolt::Database& snapshot);
inline bool IsSeenToFork(const FileView& data, std::string_view path,
                         const bolt::Database& snapshot) {
  return MatchMember(data, path, snapshot).value_or(etcd::KeyMatch()).different.has_value();
}

// Whether two records of one revision are the same write. The lease does not count:
// etcd-backup-restore leaves it out of what it restores, and so of what a compaction job makes.
bool IsSameWrite(ByteView record, ByteView other);

}  // namespace rescue::backup
