// Finds the cluster and observes it. Nothing here changes its membership or its keys.
#pragma once

#include "rescue/live/rejoin/plan.h"

namespace rescue::rejoin {

// Returns the member's client URLs. One on a loopback address, which is etcd's default, is also
// tried with the host of the peer URL.
std::vector<std::string> EndpointsOf(const raftlog::Member& member);

// The refusal when no other member has a leader; `problems` has a sentence for each of them.
std::unexpected<Error> NoCluster(std::string_view code, const std::vector<std::string>& problems);

// Adds what to do about missing or wrong credentials. Other errors are returned as they are.
std::unexpected<Error> ExplainAccess(Error error);

// The refusal "member-unreadable", for an error of EtcdClient::CheckPages.
Error UnreadableVoter(const raftlog::Member& voter, const Error& cause);

class ClusterWatcher {
 public:
  // `local` must outlive this object.
  ClusterWatcher(EtcdClient& client, const LocalMember& local) : client_(client), local_(local) {}

  // Finds the one cluster that has a leader behind these endpoints, ignoring a cluster that consists
  // of this member alone. Errors (kRefused): "no-cluster", "no-leader", "ambiguous-cluster",
  // "only-member", "access-denied".
  Result<Cluster> Find(std::vector<std::string> endpoints);

  // Asks the leader of the cluster that Find returned. Only the leader has a status in the result.
  Result<Cluster> AskLeader();
  // The same with the alarms and the status of every member.
  Result<Cluster> Survey();
  // Fills in the endpoint and status of a member, or the error.
  void AskMember(ClusterMember& each) const;

  // Returns the voter whose data stands for the cluster's: the leader, unless that is this member.
  ClusterMember FindReference(const Cluster& cluster) const;

  // Returns whether the local etcd has a leader in another cluster, which has further voters.
  Fact ServesOtherCluster() const;

  // Returns whether two voters have the same keys at a recent revision. etcd exits if it hashes a
  // corrupt page, so the caller has used EtcdClient::CheckPages on each voter that is not new.
  Result<bool> HashesMatch(const std::string& endpoint, const std::string& other) const;
  Result<Health> CheckHealth(const Cluster& cluster, const ClusterMember& own) const;

  // The client URLs of the other members, the leader's first.
  const std::vector<std::string>& endpoints() const { return endpoints_; }

 private:
  EtcdClient& client_;
  const LocalMember& local_;
  std::uint64_t cluster_id_ = 0;
  std::vector<std::string> endpoints_;
};

}  // namespace rescue::rejoin
