// Sorts the snapshots in one place by their histories. There may be hundreds, so etcd::MatchKeys is
// given only as many of their records as it takes.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/bolt/database.h"

namespace rescue::backup {

// How the histories behind two backends go together.
enum class Kinship {
  kSamePast,      // they hold the same, as far as both reach; or nothing tells
  kLeftPast,      // they began as one: etcd went back to an older state in between
  kOtherCluster,  // they never had anything in common
};

// Errors: those of bolt ("kDataDamaged") and of reading.
Result<Kinship> FindKinship(const bolt::Database& one, const bolt::Database& other);

// Whether two records of one revision are the same write. The lease does not count:
// etcd-backup-restore leaves it out of what it restores, and so of what a compaction job makes.
bool IsSameWrite(ByteView record, ByteView other);

}  // namespace rescue::backup
