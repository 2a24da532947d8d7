// Probes the peer ports of etcd members, in parallel, with a connect timeout of one second.
//
// Only a machine that has the member's own peer address connects, so a copy or another node's disk
// never causes a connection. If that address is a host name, the name is resolved to find out.
#pragma once

#include "rescue/datadir/data_dir.h"
#include "rescue/node/certificates.h"
#include "rescue/report/way_back.h"

namespace rescue::live {

using report::Presence;

struct Peer {
  raftlog::Member member;
  Presence presence = Presence::kNobody;
  bool knows_survivor = true;  // false: its cluster has removed the survivor
  bool cannot_say = false;     // whether there is a leader: etcd 3.4
  bool other_cluster = false;  // who answers is of another one, and counts as nobody
  // Why the probe proves nothing, such as "timeout". Empty if the host responded in any way.
  std::string unchecked;
};

// Returns why this machine must not probe on behalf of a member with these peer URLs, or an empty
// string if it may.
std::string WhyNotProbed(const datadir::Target& target, const std::vector<std::string>& own_urls);

// Probes the members. The caller has checked WhyNotProbed. A cluster ID of 0 matches any cluster.
std::vector<Peer> ProbePeers(const datadir::Target& target, const raftlog::Member& self,
                             std::uint64_t cluster_id, const std::vector<raftlog::Member>& members);

// Those of `members` that this machine may ask. `self` is the survivor; where it is one of them, the
// etcd that runs here is asked.
std::vector<Peer> AskPeers(const datadir::Target& target, const raftlog::Member& self,
                           std::uint64_t cluster_id, std::vector<raftlog::Member> members);

node::CertificateFaults FindCertificateFaults(const datadir::Target& target);
// Where certificates have ended, nobody need be lost: error kRefused "certificates-ended", unless it
// was accepted by name. Not for copies and disks: they may be old.
Status RefuseEndedCertificates(const datadir::Target& target, const etcd::PlanOptions& options);
// What is said of them where nobody refuses.
std::vector<std::string> CertificateWarnings(const datadir::Target& target);
// Returns a warning for each certificate that is not valid for the address that etcd will use.
std::vector<std::string> CertificateAddressWarnings(const datadir::Target& target,
                                                    const std::vector<std::string>& peer_urls);

}  // namespace rescue::live
