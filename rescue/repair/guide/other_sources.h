// Weighs each member's own repair against the backups and the other members. etcd::RankWays orders
// the ways, and the first one that passes its rehearsal is proposed. Private to this library.
#pragma once

#include "rescue/repair/guide/examine.h"

namespace rescue::guide {

void ProposeOtherSources(std::vector<Examined>& all, const RequestFor& request_for,
                         session::Observer& observer);

// A base is ranked as a repair that names its source, because it keeps the member's own writes.
session::Source SourceOf(const etcd::WayOut& way);

}  // namespace rescue::guide
