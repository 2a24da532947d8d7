// Finds the values that a destroyed sector has corrupted.
//
// A large value continues in pages without a header or a checksum, so zeros there may leave the
// database well-formed. Only the position of the sector shows that the value is wrong.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// Adds the keys of those values that no recovery has replaced to Findings::recovery. `data` is the
// directory without Findings::amends, and must remember read errors (WatchedView).
void NoteDestroyedValues(const FileView& data, Findings& findings);

}  // namespace rescue::etcd
