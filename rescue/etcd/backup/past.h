// Does a backup hold what a member, or another backup, has? Their revisions do not tell: every
// cluster counts up to the same ones, and a member that was once restored from an older backup has
// written others since than the backups from before that hold.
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

// Compares the newest writes that both should hold. kSamePast also where nothing tells, because
// compactions have left none that could be in both. Errors: those of bolt ("kDataDamaged") and of
// reading. With `has_gaps`, `one` was corrupt, so a record that it lacks is no difference.
Result<Kinship> Compare(const bolt::Database& one, const bolt::Database& other,
                        bool has_gaps = false);

// Whether two records of one revision are the same write. The lease does not count:
// etcd-backup-restore leaves it out of what it restores, and so of what a compaction job makes.
bool IsSameWrite(ByteView record, ByteView other);

}  // namespace rescue::backup
