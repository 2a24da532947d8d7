// What the clock and earlier rescues on this node say about the next revision bump
// (etcd/mvcc/bump.h).
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::session {

// A clock that is behind is replaced by the newest date of this program, the data, or the backup.
// `backup_time` is in seconds since 1970, and 0 without a backup.
etcd::BumpBasis FindBumpBasis(const datadir::Target& target, std::int64_t backup_time = 0);

// If the clock is behind, a plan that bumps the revision has to say that the bump may be too small.
void WarnAboutClock(const datadir::Target& target, std::int64_t backup_time, etcd::Plan& plan);

// A plan may be applied long after it was approved, and then has to bump the revision as announced.
// This sets `basis` back hour by hour, up to a week, until `is_approved` returns true. If it never
// does, `basis` is left as it was.
Status RewindToApproval(etcd::BumpBasis& basis, const std::function<Result<bool>()>& is_approved);

}  // namespace rescue::session
