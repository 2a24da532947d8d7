// How one broken member is replaced on each kind of node: by `etcd-rescue rejoin`, or by whatever
// manages the membership there.
#pragma once

#include "rescue/node/kinds.h"
#include "rescue/raftlog/member.h"

namespace rescue::report {

// Returns whether `etcd-rescue rejoin` works on this kind of node.
bool Rejoins(const node::NodeKind& kind);

// Returns the step that replaces the member on this machine while the others have a leader. It is
// "etcd-rescue rejoin WORDS" if that works, otherwise a sentence and the distribution's commands.
// `words` is the data directory with its options, quoted for the shell.
std::string ReplaceMemberStep(const node::NodeKind& kind, std::string_view member_name,
                              std::string_view words);

// Returns a line for each of `others`, with the `rejoin` command that joins it to the survivor.
// It is empty where the kind's own steps (NodeKind::others) are the way after a rescue.
std::string RejoinCommands(const node::NodeKind& kind, const raftlog::Member& survivor,
                           const std::vector<raftlog::Member>& others);

}  // namespace rescue::report
