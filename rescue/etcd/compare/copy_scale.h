// Which revision bumps to leave out when two copies are compared. Pure.
#pragma once

#include "rescue/etcd/compare/copy.h"

namespace rescue::etcd {

// Whole multiples of kRevisionUnit are always left out. A smaller bump is left out only if `other`
// is known to lack it, because two copies that share it may estimate its size differently.
RevisionScale ScaleBeside(const Copy& copy, const Copy& other);

// Whether `copy` has a bump that `other` has not taken part in.
bool HasOwnBump(const Copy& copy, const Copy& other);

// Whether a restore has started the copy's Raft indexes again. Otherwise each write has an entry.
bool WasEverRestored(const Copy& copy, const RevisionScale& scale);

// Whether some of the revisions after `number` may be a bump that the scale does not know.
bool MayHideBumpAfter(const Copy& copy, const RevisionScale& scale, std::uint64_t number);

}  // namespace rescue::etcd
