// Finds WAL segments that a browser, an archiver or an operator has renamed. etcd ignores such a
// file, so a plan would treat the writes in it as lost, or not notice them at all.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// Error kRefused "log-renamed" if the WAL directory has a file with a segment that the WAL lacks.
// The hint has the commands that restore the names. Extra copies of segments are ignored.
Status RefuseRenamedSegments(const Target& target, const etcd::Findings& findings);

}  // namespace rescue::datadir
