#include "rescue/live/rejoin/raft_roles.h"

namespace rescue::rejoin {

RaftRoles FindRaftRoles(const etcd::Findings& findings) {
  RaftRoles roles;
  std::set<std::uint64_t> learners;
  std::uint64_t start = 0;
  if (!findings.snaps.empty()) {
    const raftlog::SnapFile& snap = findings.snaps.front();
    start = snap.metadata.index;
    const auto& state = snap.metadata.conf_state;
    roles.voters.insert(state.voters.begin(), state.voters.end());
    for (const std::uint64_t id : state.learners) {
      const auto listed = snap.store.members.find(id);
      const bool is_false = listed != snap.store.members.end() && !listed->second.is_learner;
      (is_false ? roles.false_voters : learners).insert(id);
    }
  }
  for (const etcd::ConfChangeAt& at : findings.conf_changes) {
    const etcd::MemberChange* const change = at.done();
    if (change == nullptr || at.index <= start) continue;
    const std::uint64_t id = change->id;
    switch (change->type) {
      case raftlog::ConfChangeType::kAddLearnerNode:
        learners.insert(id);
        break;
      case raftlog::ConfChangeType::kAddNode:
        learners.erase(id);
        if (!roles.false_voters.contains(id)) roles.voters.insert(id);
        break;
      case raftlog::ConfChangeType::kUpdateNode:
        if (!change->member.is_learner && learners.erase(id) > 0) roles.false_voters.insert(id);
        break;
      case raftlog::ConfChangeType::kRemoveNode:
        learners.erase(id);
        roles.voters.erase(id);
        roles.false_voters.erase(id);
        break;
    }
  }
  return roles;
}

}  // namespace rescue::rejoin
