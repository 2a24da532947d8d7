// Checks, before a plan is made, whether other members of the cluster are alive. They are taken
// from the data and from the node's configuration, which still lists them when the data is gone.
#pragma once

#include "rescue/datadir/data_dir.h"

namespace rescue::live {

struct LiveMembers {
  // Error kRefused "members-answer" if a member responded. A rescue would remove that member or
  // start a second cluster, and lose the writes that only the live members have.
  Status refusal;
  // The data shows a single-member cluster, so the refusal matters only if the plan writes.
  bool is_alone = false;
  // A sentence that names the members whose state is unknown, and why. Empty if there are none.
  std::string unchecked;
  bool knows_members = false;  // the data or the configuration lists other members
};

// Returns the sentence for LiveMembers::unchecked about members that only a backup lists.
std::string DescribeMembersOfBackup(const std::vector<raftlog::Member>& members);

// `findings` is null if the data directory has no member/. With --accept members-answer, nothing
// is probed.
LiveMembers FindLiveMembers(const datadir::Target& target, const etcd::Findings* findings,
                            const etcd::PlanOptions& options);

// Returns the refusal for a data directory that does not exist on this machine. An empty path
// means the directory that the node's configuration names.
Status RefuseLiveMembersWithoutData(const std::string& data_directory,
                                    const etcd::PlanOptions& options);

}  // namespace rescue::live
