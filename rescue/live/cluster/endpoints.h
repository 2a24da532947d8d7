// Asks members on their client ports, as `rejoin` does. This is how a cluster is seen from a place
// that may not use its peer ports, such as a pod of its own.
#pragma once

#include "rescue/live/cluster/peer.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// Returns one peer for each of Target::access' endpoints. Unless it has answered, its member has only
// that client URL, and Peer::problem says why.
std::vector<Peer> AskEndpoints(const datadir::Target& target);

// Completes the peers whose peer port has not answered, from `endpoints` or from their own client
// URLs.
void CompleteFromClientPorts(const datadir::Target& target, const std::vector<Peer>& endpoints,
                             std::vector<Peer>& peers);

}  // namespace rescue::live
