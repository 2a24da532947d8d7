// Makes the peer URLs in the members' answers comparable with those that this node knows.
#pragma once

#include "rescue/advice/node/address.h"
#include "rescue/live/cluster/peer.h"

namespace rescue::live {

// Returns a resolver for the network of the calling thread. It remembers its answers, and starts no
// further lookup once the failed ones have taken five seconds in all.
node::Resolver MakeResolver();

// A loopback URL in the list of a member on another machine means that machine, and is replaced
// accordingly. `is_local` tells whether a URL leads to this machine.
void RelocateLoopbackUrls(Peer& peer, const std::function<bool(const std::string&)>& is_local);

// Whether a probe of `other` would reach this member's own etcd, because the list has it at a
// loopback URL with this member's port.
bool LeadsBackToSelf(const raftlog::Member& other, const raftlog::Member& self);

}  // namespace rescue::live
