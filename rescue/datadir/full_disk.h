// Whatever its data say, etcd ends at its first writes where the disk is full. What can go there,
// the least missed first.
#pragma once

#include "rescue/datadir/data_dir.h"

namespace rescue::datadir {

// A step with its commands, as the next steps have them; empty where there is room enough. `machine`
// is the node's root, as node::MachineFiles() gives it.
std::string FreeDiskStep(const Target& target, const FileView& machine);

}  // namespace rescue::datadir
