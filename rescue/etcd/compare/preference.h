// Which copy of a pair to keep, and when only the operator can say. Pure.
#pragma once

#include "rescue/etcd/compare/verdict.h"

namespace rescue::etcd {

// Whether the first copy has something that the operator may prefer to the second: objects, or a
// restore that the second would change. How many objects does not matter.
bool IsRival(const Parting& parting);

// Whether the first copy, a member, has to be weighed against the second, a cluster that serves.
bool MayBeBetterThanCluster(const Parting& parting, const LossEvidence& evidence = {});

// The order in which two histories are shown. Where NeedsChoice is true, it decides nothing.
bool IsListedFirst(const Parting& parting);

// Whether the first copy is a recorded restore, and the other has not gone on with a quorum.
bool DoesRestoreStand(const Parting& parting);

// Whether keeping the first copy has to be the operator's choice.
bool NeedsChoice(const Parting& parting);

}  // namespace rescue::etcd
