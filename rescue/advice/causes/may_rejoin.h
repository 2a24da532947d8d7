// The preconditions of `rejoin`. `diagnose` names that cure only if this function allows it, and
// `rejoin` calls it before its first change, so the two cannot disagree.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::causes {

struct Observations;

// Another member of the cluster that this one would join.
struct ClusterPeer {
  raftlog::Member member;  // as that cluster lists it
  Fact follows_leader = {};
  bool is_leader = false;
  bool has_corrupt_alarm = false;
  // `etcdctl member update` clears a learner's flag in the member list, but not in Raft.
  Fact is_raft_learner = {};
  Fact peer_port_responds = {};  // to this machine, with this node's peer certificate
  std::string problem = {};      // why it does not respond, for people
  bool responds = false;
};

inline bool VotesInRaft(const ClusterPeer& other) {
  return !other.member.is_learner && !other.is_raft_learner.is_yes();
}

// Something on this machine that keeps a new member from working.
struct RejoinObstacle {
  std::string reason;
  Steps cure = {};

  bool operator==(const RejoinObstacle&) const = default;
};

// What this machine would have to provide for a new member (local/rejoin_site.h).
struct RejoinSite {
  std::optional<std::uint64_t> quota = {};
  // Returns the instruction that makes the quota large enough for a database of the given size.
  std::function<std::string(std::uint64_t)> how_to_raise_quota = {};
  // For the new database, after the space that the new WAL needs.
  std::optional<std::uint64_t> free_bytes = {};
  std::optional<std::size_t> max_learners = {};

  // From the node's configuration; empty if it is unknown.
  std::vector<std::string> advertised_peer_urls = {};
  std::vector<std::string> listen_peer_urls = {};
  // By peer URL: whether a connection to it reaches this node's etcd.
  std::map<std::string, Fact> listens_on = {};

  std::optional<RejoinObstacle> other_directory = {};  // etcd does not use this directory
  std::optional<RejoinObstacle> forces_new_cluster = {};
  std::optional<RejoinObstacle> immovable = {};     // the old data cannot be moved aside
  std::optional<RejoinObstacle> unwritable = {};    // etcd's user could not use the new files
  std::optional<RejoinObstacle> cannot_start = {};  // etcd would exit with any data
};

// GatherRejoinFacts (rejoin_observations.h) fills these in. What was not observed stays unknown.
struct RejoinFacts {
  std::string name;
  std::vector<std::string> peer_urls;
  // The cluster's entry for this machine, which `rejoin` removes.
  std::optional<raftlog::Member> listed = {};
  std::vector<ClusterPeer> others = {};
  std::uint64_t data_id = 0;  // the member ID in this directory's WAL; 0 without one
  Fact is_healthy = {};       // it follows the leader, and has the same data
  Fact has_no_space_alarm = {};
  // Without a login, late releases of etcd 3.5 report a CORRUPT alarm, but not its member.
  bool is_corrupt_member_hidden = false;
  std::optional<std::uint64_t> leader_db_size = {};
  unsigned cluster_version = 0;  // 3005 for etcd 3.5; 0 if unknown
  RejoinSite site = {};

  Fact is_raft_learner = {};  // of `listed`, as in ClusterPeer
  // The member that `data_id` stands for, as the data itself describes it.
  std::optional<raftlog::Member> data_member = {};
  // --name or --peer-url says something that the node's configuration does not.
  bool is_named_by_options = false;
  // The etcd of this directory has a leader in another cluster, which has further voters.
  Fact serves_other_cluster = {};
  // The WAL has the IDs of `listed` and its cluster, and the data shows no damage.
  bool has_data_of_listed = false;
  bool has_marker = false;  // an earlier rejoin has left one

  // For the steps. Without `etcdctl` a plain "etcdctl" is printed, and without `rejoin` the steps
  // do not end with that command.
  std::string etcdctl = {};         // up to the verb, for a member that has a leader
  bool has_etcdctl = true;          // as in Commands
  bool is_etcdctl_portable = true;  // as in Commands
  std::string etcdctl_on = {};      // the name of that member; empty: the command is typed here
  std::string rejoin = {};
};

// What remains to be done. It follows from the IDs in the WAL and from the member list. A marker
// only means that there is something to clean up.
enum class RejoinPhase {
  kReplace,  // everything
  kPromote,  // the data belongs to a listed learner, or to a voter that has never started
  kCleanUp,  // a healthy voter is verified, and its marker is removed
};
RejoinPhase PhaseOf(const RejoinFacts& facts);

// The refusal that another machine's `rejoin` ends when it finishes. It is checked last.
inline constexpr std::string_view kMemberInTheWay = "member-in-the-way";

// The part of MayRejoin that needs only RejoinFacts::site, and so no connection. Errors (kRefused):
// "other-directory", "force-new-cluster".
Status MayRejoinOnNode(const RejoinFacts& facts);

// Errors (kRefused): those of MayRejoinOnNode, "live-member", "wrong-member", "only-member", "member-healthy", "no-quorum",
// "cluster-alarm", "version-too-old", "cannot-move-data", "no-space", "quota-too-small",
// "peer-url-unused", "peer-port-blocked", "etcd-cannot-write", "etcd-cannot-start", and
// kMemberInTheWay. Error::steps has the way on, where one is known. After RejoinPhase::kReplace,
// only those of MayRejoinOnNode remain.
Status MayRejoin(const RejoinFacts& facts);

std::unexpected<Error> RefuseOnlyMember();

// Refuses with "etcd-cannot-start" if the node has an obstacle that a replacement does not remove.
Status CheckNewMemberCanStart(const Observations& observations);

// Returns the steps that make `successor` the leader. RejoinFacts::etcdctl must ask the current one.
Steps HandOverSteps(const RejoinFacts& facts, const raftlog::Member& successor);

// Returns the step that replaces the leader if a CORRUPT alarm turns out to be its own. It is empty
// unless the alarm's member is hidden, and another member can take over.
Steps GetPastHiddenAlarm(const RejoinFacts& facts);

// Returns the peer URLs of the new member. etcd ignores --initial-advertise-peer-urls after its
// first start, so that flag may be outdated, and the member's own URLs are taken if only they work.
const std::vector<std::string>& PeerUrlsToRejoinWith(const RejoinFacts& facts);

// Returns the step that removes another member with etcdctl, or that leads to this command.
Step MemberRemovalStep(const RejoinFacts& facts, const raftlog::Member& member,
                       std::string sentence);

}  // namespace rescue::causes
