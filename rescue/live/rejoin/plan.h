// Hands the observations to causes::MayRejoin, and decides what remains to be done. Everything here
// is pure.
#pragma once

#include "rescue/live/rejoin/loss.h"
#include "rescue/live/rejoin/observations.h"

namespace rescue::rejoin {

// How this machine's member compares with the others.
enum class Health {
  kDown,  // it is not listed, does not respond, or does not follow the leader
  kLagging,
  kCorrupt,  // it has the alarm, or its hash matches that of no other member
  kHealthy,
};

struct Plan {
  std::string name;
  std::vector<std::string> peer_urls;
  std::uint64_t cluster_id = 0;
  std::vector<raftlog::Member> voters;     // the others that follow the leader
  std::set<std::uint64_t> corrupt_voters;  // those of them with a CORRUPT alarm or wrong data
  std::optional<Error> unreadable_voter;   // names one of them whose pages failed the check
  bool compares_voters_later = false;      // after the consent, because the quorum needs them all
  raftlog::Member leader;
  std::uint64_t db_size = 0;  // of the leader
  // The cluster's entry for this machine. It is removed, unless the plan continues with it.
  std::optional<raftlog::Member> listed;
  causes::RejoinPhase phase = causes::RejoinPhase::kReplace;
  bool was_serving = false;  // it follows the leader, but is corrupt or lags
  // The old member's learner flag was cleared by `member update`, which a start script may do to the
  // next learner too. The others have a quorum even with one more voter.
  bool adds_voter = false;
  bool has_data = false;
  bool kills_etcd = false;
  std::string reason;  // "is not in the member list"
  std::vector<std::string> warnings;
  Loss loss;  // by the newest comparison
  // etcd runs here apart from the cluster, so the loss is stated as a lower bound.
  bool may_lose_more = false;

  // The data directory already belongs to the new member, and stays.
  bool continues() const { return phase != causes::RejoinPhase::kReplace; }
};

// Returns the cluster's entry for this machine, or null.
const ClusterMember* FindOwnMember(const LocalMember& local, const Cluster& cluster);

// Returns true if the IDs and the Raft position of the local data fit the cluster. A rescue leaves
// only one member, so two surviving members show that there was none. A cluster that was rolled back
// or bootstrapped again can still have the same IDs.
bool HasSameIds(const LocalMember& local, const Cluster& cluster);

// `own` is null if this machine is not listed. RejoinFacts::is_healthy is left unknown.
causes::RejoinFacts GatherFacts(const LocalMember& local, const Cluster& cluster,
                                const ClusterMember* own);

// Returns whether the other members would keep their quorum beside a voter that has not started.
bool HasQuorumWithOneMoreVoter(const causes::RejoinFacts& facts);

// Leaves Plan::loss empty. A member that is in the way only causes a warning, because the plan waits
// for it. Errors: those of causes::MayRejoin; kUsage "no-peer-url".
Result<Plan> MakePlan(const LocalMember& local, const Cluster& cluster, Health health);

}  // namespace rescue::rejoin
