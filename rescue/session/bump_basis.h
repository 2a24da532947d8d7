// What the clock and earlier rescues on this node say about the next revision bump (etcd/inspect/bump.h).
// Private to this library.
#pragma once

#include "rescue/datadir/data_dir.h"

namespace rescue::session {

etcd::BumpBasis FindBumpBasis(const datadir::Target& target);

// A plan may be applied long after it was approved, and then has to bump the revision as announced.
// This sets `basis` back hour by hour, up to a week, until `is_approved` returns true. If it never
// does, `basis` is left as it was.
Status RewindToApproval(etcd::BumpBasis& basis, const std::function<Result<bool>()>& is_approved);

}  // namespace rescue::session
