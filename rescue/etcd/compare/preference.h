// Which copy of a pair to keep, and when only the operator can say. Pure.
#pragma once

#include "rescue/etcd/compare/parting.h"

namespace rescue::etcd {

// Whether more is lost by giving up `a` than by giving up `b`. Objects come before deletions, and
// heartbeats never count. Only where the keys are unknown does the number of writes decide.
bool HasMoreToLose(const OwnPart& a, const OwnPart& b);

// A restore is a decision that a person has made, so newer writes elsewhere do not overrule it.
bool IsFirstPreferred(const Parting& parting);

// Whether the first copy is a restore, and the other has not gone on with a quorum of its own.
bool DoesRestoreStand(const Parting& parting);

// Whether keeping the first copy has to be the operator's choice, even if it is preferred.
bool NeedsChoice(const Parting& parting);

}  // namespace rescue::etcd
