// Who votes according to Raft, from a member's own WAL. The member list can say otherwise: `etcdctl
// member update` clears a learner's flag there, and etcd then refuses to promote it.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::rejoin {

struct RaftRoles {
  std::set<std::uint64_t> voters;
  // Learners that the member list shows as voters. They stay that way until they are removed.
  std::set<std::uint64_t> false_voters;
};

// It needs no readable database. A member that the WAL does not mention is in neither set.
RaftRoles FindRaftRoles(const etcd::Findings& findings);

}  // namespace rescue::rejoin
