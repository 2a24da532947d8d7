// Which cluster a node, a disk or a backup belongs to, as far as its members show.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/backup/restore_source.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::session {

using MemberList = std::vector<raftlog::Member>;

// Returns the members that the node's data and its etcd configuration name, including its own.
// Those from the configuration have no ID.
MemberList MembersKnownToNode(const report::Inspected& inspected,
                              const std::optional<node::NodeFacts>& node);

// Returns an empty list if the backup cannot be read. A compressed one is read to its end.
MemberList MembersOfBackup(const backup::Source& source);

// What is known about the member that is to be restored. Each field may be empty.
struct MemberClues {
  std::string name = {};
  std::vector<std::string> peer_urls = {};
  std::string pod = {};   // of a StatefulSet; it has the volume, or runs this program
  std::string host = {};  // this machine's name, which need not be a member's
};
MemberClues GatherClues(const datadir::Target& target, const etcd::PlanOptions& options);

// Returns the entry of a backup's member list that the clues point to. Without a clue, that is the
// only member, if there is just one.
std::optional<raftlog::Member> FindOwnMember(const MemberList& members, const MemberClues& clues);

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
