// Completes a kind of node with the names that only etcd's data has. Private to this library.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::datadir {

// Returns the layout's kind, with the names of the Cluster API object or the StatefulSet in its
// commands. What cannot be read is left as the row has it.
const node::NodeKind& KindForData(const node::Layout& layout, const FileView& data);

// For a directory of this machine: the row with the programs and units that are installed here.
const node::NodeKind& KindOnMachine(const node::Layout& layout, const node::NodeKind& kind);

}  // namespace rescue::datadir
