// Probes the members of an etcd cluster in parallel, within kProbeTime. Nothing is changed, and no
// request goes through the Raft log.
//
// A copy or another node's disk never causes a connection by itself: WhyNotProbed has the rule.
#pragma once

#include "rescue/live/cluster/peer.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// The limit for a whole probe, after the host names have been resolved. A request without an answer
// after one second is sent again on a second connection, and the first answer counts.
inline constexpr std::chrono::milliseconds kProbeTime{2400};

// With kFull, a member whose peer port does not show whether it has a leader is asked on its client
// port too.
enum class Detail { kPeerPort, kFull };

// Returns whether the URL's host is, or resolves to, an address of this machine.
bool IsLocalUrl(const std::string& url);

// Returns the local member with the peer and client URLs at which its etcd is probed. They come
// from its --listen flags, because other hosts may reach it through another address.
raftlog::Member AtLocalUrls(const datadir::Target& target, raftlog::Member self);

// Returns whether one of a member's peer URLs leads to this machine. A host name is resolved.
bool HasOwnAddress(const datadir::Target& target, const std::vector<std::string>& own_urls);

// Returns why this machine must not probe on behalf of a member with these peer URLs, or an empty
// string if it may. It may if it has the member's address, if it is in the Kubernetes cluster of the
// member's pod, or if the operator has named endpoints.
std::string WhyNotProbed(const datadir::Target& target, const std::vector<std::string>& own_urls);

// Returns whether the DNS server fails for one of these URLs, as in causes::Observations.
bool IsDnsDown(const datadir::Target& target, const std::vector<std::string>& urls);

// Probes the members. The caller has checked WhyNotProbed.
std::vector<Peer> ProbePeers(const datadir::Target& target, const raftlog::Member& self,
                             const std::vector<raftlog::Member>& members,
                             Detail detail = Detail::kPeerPort);

}  // namespace rescue::live
