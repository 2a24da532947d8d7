// What a probe (peer_probe.h) has found out about one member of an etcd cluster.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::live {

// What happened at a member's peer URL.
enum class Contact {
  kUnknown,   // not probed, unreachable, or no connection in time: the member may be running
  kRefused,   // the connection was refused: no etcd listens there
  kNoAnswer,  // the connection was accepted, without an answer in time: busy, hung or starting
  kRejected,  // it is running, but rejected this node's certificate
  kAnswered,
};

// The result of a linearizable read, which succeeds only if the member's cluster has quorum.
enum class ReadCheck { kUnanswered, kUnsupported, kConfirmed };

struct Peer {
  raftlog::Member member;
  Contact contact = Contact::kUnknown;
  bool timed_out = false;           // the connection or the response took too long
  bool is_unreachable = false;      // with kUnknown: a connection was tried
  bool is_unresolved = false;       // with kUnknown: its host name does not resolve
  bool is_on_this_machine = false;  // with kRefused: its address is one of this machine's
  // For people, unless it answered: "no answer within 2 s", "connection refused".
  std::string problem = {};
  // Why its peer certificate is invalid for this node's CA: "certificate has expired". Or empty.
  std::string certificate_problem = {};

  // From the peer port, if it answered. These are set for a member of another cluster too.
  std::string url = {};
  std::uint64_t cluster_id = 0;
  std::vector<raftlog::Member> members = {};  // its member list; no name: never started
  Fact is_leader = {};
  ReadCheck read = ReadCheck::kUnanswered;

  std::vector<std::string> client_urls = {};  // those that lead to it from this machine
  // A timeout alone never makes this "no". It may be known although `contact` is kUnknown or
  // kRefused: the member has then answered on its client port.
  Fact has_leader = {};
  bool is_listed_at_loopback = false;  // as in causes::MemberState
};

}  // namespace rescue::live
