// Whether other members can have committed entries without the survivor. Private to this library.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// Returns the voters that may have done so, by name, or nullopt if the membership is unknown.
std::optional<std::vector<raftlog::Member>> OthersThatCouldGoOn(const Findings& findings);
// Returns false only if it is proven that there are none.
bool OthersMayHaveContinued(const Findings& findings);

}  // namespace rescue::etcd
