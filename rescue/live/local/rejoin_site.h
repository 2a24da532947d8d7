// Observes whether this machine can run a new member: its files, etcd's user, and etcd's flags.
// Nothing is written, and no connection is opened. Host names may be resolved.
#pragma once

#include "rescue/advice/causes/may_rejoin.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// `target.data` may be null. RejoinSite::listens_on gets the node's advertised peer URLs, and
// `peer_urls`. For another node's disk, only RejoinSite::other_directory is set.
causes::RejoinSite ObserveRejoinSite(const datadir::Target& target,
                                     const std::vector<std::string>& peer_urls = {});

// Returns the owner and mode with which a new directory is usable by etcd. The mode of a new file
// is the same without the execute bits.
Attributes AttributesForEtcd(const datadir::Target& target);

// Returns whether etcd's flags are known, and it uses this machine's network.
bool SharesNetworkWithEtcd(const datadir::Target& target);

}  // namespace rescue::live
