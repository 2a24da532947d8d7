// Reads the other copies of this cluster's data on the same machine or disk: those that were set
// aside, and those of other members.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/observe/live_source.h"

namespace rescue::observe {

// The observation must have the member's own data, with its summary. The keys of both are read if
// a copy may have something that the member lacks. For a member without keys, the other data is also
// added to Observations::search.
std::vector<causes::OtherCopy> ReadOtherCopies(Observation& observation);

// Whether ReadOtherCopies may find anything. It reads no data.
bool MayHaveOtherCopies(const datadir::Target& target);

}  // namespace rescue::observe
