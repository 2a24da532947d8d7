// The steps of `rejoin` that change the cluster or wait for it. Each one asks the leader, acts, and
// asks again, because a request that times out may still have been committed.
#pragma once

#include "rescue/datadir/data_dir.h"
#include "rescue/rejoin/cluster.h"
#include "rescue/rejoin/waiter.h"

namespace rescue::rejoin {

class Membership {
 public:
  Membership(EtcdClient& client, ClusterWatcher& watcher, const Plan& plan, Waiter waiter)
      : client_(client), watcher_(watcher), plan_(plan), waiter_(std::move(waiter)) {}

  // Waits until no other machine is joining, then checks the plan against the cluster once more.
  // Errors (kRefused): "no-quorum", "plan-stale".
  Status WaitForTurn();
  // Also disarms the CORRUPT alarms of members that are no longer listed. They block all writes.
  Status RemoveOldMember();
  // Returns the learner's ID.
  Result<std::uint64_t> AddLearner();
  Status WaitUntilCaughtUp(std::uint64_t id, const datadir::Target& target);
  Status Promote(std::uint64_t id);
  // Returns the number of voters. Error: kVerificationFailed "hash-mismatch".
  Result<std::size_t> Verify(std::uint64_t id);

 private:
  // Returns true when the step is done. An error is the reason to wait, unless it is a refusal.
  using Attempt = std::function<Result<bool>(const Cluster&)>;

  Status Repeat(const Attempt& attempt, bool with_survey = false);
  Status DisarmFormerMembers(const Cluster& cluster);
  std::uint64_t old_id() const { return plan_.listed ? plan_.listed->id : 0; }

  EtcdClient& client_;
  ClusterWatcher& watcher_;
  const Plan& plan_;
  Waiter waiter_;
};

}  // namespace rescue::rejoin
