// Finds the members of a data directory's cluster, and probes them. They are taken from the data and
// from the node's configuration, which still lists them when the data is gone.
#pragma once

#include "rescue/datadir/data_dir.h"
#include "rescue/live/peer.h"

namespace rescue::live {

struct MemberSurvey {
  raftlog::Member self;          // from the configuration, with ID 0, if the data does not tell
  std::uint64_t cluster_id = 0;  // 0 without a WAL
  bool is_removed = false;       // the data records the removal of this member
  bool is_alone = false;         // the data shows a single-member cluster
  std::optional<Peer> local;     // the local etcd, if it was probed
  // Members that only the configuration lists have the ID 0.
  std::vector<Peer> others;
  std::vector<Peer> skipped;  // not probed, for the reason in Peer::unchecked
};

struct SurveyOptions {
  std::string name = {};     // of this member, for data without a WAL
  std::string why_not = {};  // if it is set, nothing is probed
  bool includes_local = false;
};

// `findings` is null if the data directory has no member/.
MemberSurvey SurveyMembers(const datadir::Target& target, const etcd::Findings* findings,
                           const SurveyOptions& options);

// Returns the members that the database lists although they are not in the Raft configuration.
// etcd 3.6 takes its member list from the database, and so brings them back.
std::vector<raftlog::Member> FindRevivedMembers(const etcd::Findings& findings);

// What a survey means for a plan.
struct LiveMembers {
  // Error kRefused "members-answer" if a member responded. A rescue would remove that member or
  // start a second cluster, and lose the writes that only the live members have.
  Status refusal;
  // The data shows a single-member cluster, so the refusal matters only if the plan writes.
  bool is_alone = false;
  // A sentence that names the members whose state is unknown, and why. Empty if there are none.
  std::string unchecked;
  // Members that were probed, and at whose address no etcd of this cluster is running.
  std::vector<raftlog::Member> not_responding;
  bool knows_members = false;  // the data or the configuration lists other members
  MemberSurvey survey;
};

// Returns the sentence for LiveMembers::unchecked about members that only a backup lists.
std::string DescribeMembersOfBackup(const std::vector<raftlog::Member>& members);

// With --accept members-answer, nothing is probed.
LiveMembers FindLiveMembers(const datadir::Target& target, const etcd::Findings* findings,
                            const etcd::PlanOptions& options);

// Returns the refusal for a data directory that does not exist on this machine. An empty path
// means the directory that the node's configuration names.
Status RefuseLiveMembersWithoutData(const std::string& data_directory,
                                    const etcd::PlanOptions& options);

}  // namespace rescue::live
