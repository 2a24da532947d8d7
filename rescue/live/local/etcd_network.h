// Finds the network from which a member's etcd sees its cluster, if that is not this program's.
#pragma once

#include "rescue/live/network/network.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// Whether the caller kills etcd. A container's network ends with its process, but a pod's does not.
enum class Outlives { kNothing, kEtcd };

// Returns the network of the member's running etcd, of its pod, or of another member's container on
// this machine.
std::optional<host::Network> FindEtcdNetwork(const datadir::Target& target, Outlives outlives);

}  // namespace rescue::live
