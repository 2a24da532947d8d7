// Reads the other copies of this cluster's data on the same machine or disk: those that were set
// aside, and those of other members. Private to this library.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::observe {

// `seen` must have the member's own data, with its summary. While the member serves, only copies
// that may have more writes are read.
std::vector<causes::OtherCopy> ReadOtherCopies(const datadir::Target& target,
                                               const causes::Observations& seen);

// Whether ReadOtherCopies may find anything. It reads no data.
bool MayHaveOtherCopies(const datadir::Target& target);

}  // namespace rescue::observe
