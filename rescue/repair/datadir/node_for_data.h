// Completes a node with what only etcd's data, or only a running machine, shows.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::datadir {

// Returns the layout's node, with its StatefulSet or its Cluster API object if the data names one.
node::Node NodeForData(const node::Layout& layout, const FileView& data);

// For a directory of this machine: adds the programs and services that are installed here.
node::Node NodeOnMachine(const node::Layout& layout, node::Node host);

// Looks at the newest records of the database. Unknown if there are none, as before a rebuild.
Fact HasKubernetesKeys(const FileView& data);

}  // namespace rescue::datadir
