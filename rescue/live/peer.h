// What a probe (peer_probe.h) has found out about one member of an etcd cluster.
#pragma once

#include "rescue/report/way_back.h"

namespace rescue::live {

using report::Presence;

// What happened at a member's peer URL.
enum class Contact {
  kUnknown,   // not probed, unreachable, or no connection in time: the member may be running
  kRefused,   // the connection was refused: no etcd listens there
  kNoAnswer,  // the connection was accepted, without an answer in time: busy, hung or starting
  kRejected,  // it is running, but rejected this node's certificate
  kAnswered,
};

struct Peer {
  raftlog::Member member;
  Presence presence = Presence::kNobody;
  bool knows_survivor = true;  // false: its cluster has removed this node's member
  bool other_cluster = false;  // it has another cluster ID, and its presence is kNobody
  // Why the probe proves nothing (Contact::kUnknown). Empty if the host responded in any way.
  std::string unchecked = {};

  Contact contact = Contact::kUnknown;
  // For people, unless it answered: "no answer within 2 s", "connection refused".
  std::string problem = {};
  // Why its peer certificate is invalid for this node's CA: "certificate has expired". Or empty.
  std::string certificate_problem = {};

  // From the peer port, if it answered. These are set for a member of another cluster too.
  std::uint64_t cluster_id = 0;
  std::vector<raftlog::Member> members = {};  // its member list; no name: never started
  std::optional<bool> is_leader = {};
  // Both values are proven; nullopt is unknown. A timeout alone never makes this false.
  std::optional<bool> has_leader = {};
};

}  // namespace rescue::live
