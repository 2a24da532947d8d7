// `etcd-rescue rejoin` from top to bottom: Prepare observes and plans, Execute changes the cluster
// and the data directory.
#pragma once

#include "rescue/live/rejoin/cluster.h"
#include "rescue/live/rejoin/machine.h"
#include "rescue/live/rejoin/membership.h"
#include "rescue/repair/datadir/rejoin_marker.h"

namespace rescue::rejoin {

// What a run has found and done. It is filled in as far as the run got.
struct Outcome {
  std::string directory;
  std::string diagnose;  // the command that diagnoses this directory
  // Set with the error "managed-membership": the distribution's way, as a step with commands.
  Steps own_way;
  std::optional<Plan> plan;
  std::string kept_directory;  // where the plan puts the old data
  std::string unit;            // the systemd unit that the plan starts; may be empty
  std::vector<std::string>
      container_start;         // the command with which it starts a container; may be empty
  std::string moved_manifest;  // the static pod's manifest that the plan moves back; may be empty

  Steps to_keep;           // lead to keeping this member's data, in case it is the better copy
  bool has_begun = false;  // the cluster or the data directory may have been changed
  std::uint64_t member_id = 0;
  std::size_t voters = 0;
  std::vector<std::string> kept;   // the directories with old data
  std::string kept_after_failure;  // the newest old data, if a run is unfinished
  bool has_loss_grown = false;     // since the plan was shown
  bool is_verified = false;
};

// How the operator has agreed to the plan.
struct Consent {
  bool accepts_loss = false;
  bool was_prompted = false;  // the plan may then be old, and the consent is to its numbers
};

class Rejoin {
 public:
  // `outcome` must outlive this object.
  Rejoin(Request request, Outcome& outcome) : request_(std::move(request)), outcome_(outcome) {}

  // Changes nothing. `password` is that of Request::user.
  Status Prepare(SecretBytes password);
  // Carries out the plan. The caller has dealt with Plan::loss. The data is compared again before it
  // is moved, and a larger loss is refused with "would-lose-writes". After any failure or
  // interruption the cluster has its quorum, and the same request continues.
  Status Execute(const Consent& consent, const Progress& progress);

 private:
  Status Observe(SecretBytes password);
  Status StateLoss(const Cluster& cluster, const ClusterMember* own, Plan& plan);
  Status CompareAgain(Plan& plan, Membership& membership, bool even_if_unchanged);
  Status CompareVotersAfterConsent(Plan& plan, const Progress& progress);
  Status CheckBeforeFirstChange(Plan& plan, const Progress& progress);
  std::vector<std::string> KnownPeerUrls(const Plan& plan) const;
  Result<std::uint64_t> ReplaceMember(Plan& plan, Membership& membership, const Progress& progress);
  Status Replace(const Progress& progress);
  Status Join(Plan& plan, const Progress& progress);
  Result<Plan> PlanForFalseVoter();
  std::string CompleteCommand() const;
  Status WithAdvice(Status status);

  const Request request_;
  Outcome& outcome_;
  std::optional<host::Network> network_;  // from which the cluster is reached
  Machine machine_;
  Consent consent_;
  Loss stated_;            // in the plan that the operator has seen
  DataPosition compared_;  // of the data at the newest comparison
  std::optional<EtcdClient> client_;
  std::optional<ClusterWatcher> watcher_;
};

}  // namespace rescue::rejoin
