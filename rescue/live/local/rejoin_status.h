// Where the way back to three members stands, seen from one node. It adds to the diagnosis
// which members an earlier rescue has removed, and have not come back yet.
#pragma once

#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/report/way_back.h"

namespace rescue::live {

report::WayBack FindWayBack(const datadir::Target& target, const etcd::Findings& findings,
                            const causes::Observations& observations, causes::Diagnosis diagnosis);

}  // namespace rescue::live
