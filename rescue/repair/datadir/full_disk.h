// Whatever its data say, etcd ends at its first writes where the disk is full. What can go there,
// the least missed first.
#pragma once

#include "rescue/common/base/linked_files.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// Returns the steps that free space, or none if there is enough. `machine` is the node's root, as
// MachineFiles() gives it.
Steps FreeDiskStep(const Target& target, const FileView& machine);

}  // namespace rescue::datadir
