// How one broken member is replaced on each kind of node: by `etcd-rescue rejoin`, or by whatever
// manages the membership there.
#pragma once

#include "rescue/advice/node/node.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::procedures {

// Returns whether `etcd-rescue rejoin` works on this kind of node.
bool Rejoins(const node::Node& host);

// How the member on this machine is replaced while the others have a leader.
struct Replacement {
  // `rejoin` (Action::kRejoin) if that works, otherwise the distribution's procedure
  // (Action::kReplaceMember).
  Steps unguarded;
  Steps set_aside;  // for GuardData
};
// `healthy` is a member that has a leader, if one is known.
Replacement PlanReplacement(const node::Node& host, const raftlog::Member& member,
                            StepCommand rejoin, const raftlog::Member& healthy = {});

// Returns the guarded steps of that plan, for a caller that has not looked at the member's data.
Steps ReplaceMemberStep(const node::Node& host, const raftlog::Member& member, StepCommand rejoin,
                        const raftlog::Member& healthy = {});

// Returns a step for each of `others`, with the `rejoin` command that joins it to the survivor.
// It is empty where the kind's own steps (KindProcedures::others) are the way after a rescue.
Steps RejoinCommands(const node::Node& host, const raftlog::Member& survivor,
                     const std::vector<raftlog::Member>& others);

// Returns the steps that join `others` to the survivor after a rescue. Where `rejoin` works, the
// distribution's steps for a new machine follow it if `is_detailed`, and are only mentioned otherwise.
Steps JoinSteps(const node::Node& host, const raftlog::Member& survivor,
                const std::vector<raftlog::Member>& others, bool is_detailed);

}  // namespace rescue::procedures
