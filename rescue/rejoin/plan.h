// Decides from the observations whether this member may be replaced, and what remains to be done.
// Everything here is pure.
#pragma once

#include "rescue/rejoin/lost_writes.h"
#include "rescue/rejoin/observations.h"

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
  std::set<std::uint64_t> corrupt_voters;  // those of them that have a CORRUPT alarm
  raftlog::Member leader;
  std::uint64_t db_size = 0;  // of the leader
  // The cluster's entry for this machine. It is removed, unless the plan continues with it.
  std::optional<raftlog::Member> listed;
  bool continues = false;    // the data directory already belongs to the new member
  bool was_serving = false;  // it follows the leader, but is corrupt or lags
  bool has_data = false;
  bool kills_etcd = false;
  std::string reason;  // "is not in the member list"
  std::vector<std::string> warnings;
  LostWrites lost;
};

// Returns the cluster's entry for this machine, or null.
const ClusterMember* FindOwnMember(const LocalMember& local, const Cluster& cluster);

// Returns true if the local data provably has the same history as the cluster. A rescue leaves only
// one member, so two surviving members prove that there was none.
bool SharesHistory(const LocalMember& local, const Cluster& cluster);

// Fails with kRefused "no-quorum" unless the other voters that follow the leader are a majority.
// `own_id` is 0 if this machine is not listed.
Status CheckQuorum(const Cluster& cluster, std::uint64_t own_id);

// Leaves Plan::lost empty. Errors (kRefused): "only-member", "member-healthy", "no-quorum",
// "cluster-alarm", "version-too-old"; kUsage "no-peer-url".
Result<Plan> MakePlan(const LocalMember& local, const Cluster& cluster, Health health);

std::unexpected<Error> OnlyMember();

}  // namespace rescue::rejoin
