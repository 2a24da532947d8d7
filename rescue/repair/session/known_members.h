// Which cluster a node, a disk or a backup belongs to, as far as its members show.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/backup/restore_source.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::session {

using MemberList = std::vector<raftlog::Member>;

// Returns the members that the node's data and its etcd configuration name, including its own.
// Those from the configuration have no ID.
MemberList MembersKnownToNode(const report::Inspected& inspected,
                              const std::optional<node::NodeFacts>& node);

// Returns an empty list if the backup cannot be read. A compressed one is read to its end.
MemberList MembersOfBackup(const backup::Source& source);

// Whether both lists have members, and none in common. Names decide where both have them, because
// separate networks often use the same addresses, from which etcd derives the same IDs.
bool AreStrangers(const MemberList& a, const MemberList& b);

// Returns a warning if the members of the backup that a run has read are strangers to the node, and
// otherwise an empty string.
std::string StrangersWarning(const report::Rehearsed& rehearsed,
                             const std::optional<node::NodeFacts>& node);
inline std::string StrangersWarning(const report::Outcome& outcome) {
  return StrangersWarning(outcome, outcome.node);
}

}  // namespace rescue::session
