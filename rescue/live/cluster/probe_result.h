// Turns the answers of all members into what is known about each. Pure.
#pragma once

#include "rescue/live/cluster/member_queries.h"

namespace rescue::live {

// Everything that a probe has received from one member so far.
struct MemberAnswers {
  raftlog::Member member;
  std::vector<Peer> attempts = {};          // one for each peer URL and try
  std::optional<bool> reports_leader = {};  // on its client port
};

struct ProbeScope {
  std::uint64_t self_id = 0;  // this node's member; 0 if it is unknown
  std::chrono::milliseconds elapsed{0};
  // No more answers will arrive. Until then, has_leader is set only if waiting cannot change it.
  bool is_over = true;
};

std::vector<Peer> ConcludeProbe(const std::vector<MemberAnswers>& answers, const ProbeScope& scope);

}  // namespace rescue::live
