// Where the way back to three members stands, seen from one node. Nothing is locked, written or
// asked over the network: an etcd that runs there goes on.
#pragma once

#include "rescue/datadir/data_dir.h"
#include "rescue/report/way_back.h"

namespace rescue::live {

Result<report::WayBack> FindWayBack(const datadir::Target& target);
// Who was to come back after the rescues that have their journals there, before the one that is named;
// nothing where the last one has no report.
std::optional<std::vector<raftlog::Member>> MissingBefore(const datadir::JournalPlace& journal,
                                                          std::string_view before = {});

}  // namespace rescue::live
