// `etcd-rescue rejoin` from top to bottom: Prepare observes and plans, Execute changes the cluster
// and the data directory.
#pragma once

#include "rescue/datadir/rejoin_marker.h"
#include "rescue/rejoin/cluster.h"
#include "rescue/rejoin/machine.h"
#include "rescue/rejoin/membership.h"

namespace rescue::rejoin {

// What a run has found and done. It is filled in as far as the run got.
struct Outcome {
  std::string directory;
  // Set with the error "managed-membership": the distribution's way, as a step with commands.
  Steps own_way;
  std::optional<Plan> plan;
  std::string kept_directory;  // where the plan puts the old data
  std::string unit;            // the systemd unit that the plan starts; may be empty
  std::string moved_manifest;  // the static pod's manifest that the plan moves back; may be empty

  bool has_begun = false;  // the cluster or the data directory may have been changed
  std::uint64_t member_id = 0;
  std::size_t voters = 0;
  std::vector<std::string> kept;  // the directories with old data
  // After a failure: the newest old data, which is the survivor if the other members are lost.
  std::optional<datadir::KeptData> survivor;
  bool is_verified = false;
};

class Rejoin {
 public:
  // `outcome` must outlive this object.
  Rejoin(Request request, Outcome& outcome) : request_(std::move(request)), outcome_(outcome) {}

  // Changes nothing. `password` is that of Request::user.
  Status Prepare(SecretBytes password);
  // Carries out the plan. The caller has dealt with Plan::lost. After any failure or interruption
  // the cluster has its quorum, and the same request continues.
  Status Execute(const Progress& progress);

 private:
  Status Observe(SecretBytes password);
  Result<LostWrites> CompareWithCluster(const Cluster& cluster);
  Result<std::uint64_t> ReplaceMember(const Plan& plan, Membership& membership,
                                      const Progress& progress);
  Status Replace(const Progress& progress);
  Status Join(const Plan& plan, const Progress& progress);
  Result<Plan> PlanForFalseVoter();
  Status WithAdvice(Status status);

  const Request request_;
  Outcome& outcome_;
  std::optional<host::Network> network_;  // from which the cluster is reached
  Machine machine_;
  std::optional<EtcdClient> client_;
  std::optional<ClusterWatcher> watcher_;
};

}  // namespace rescue::rejoin
