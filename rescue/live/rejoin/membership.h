// The steps of `rejoin` that change the member list. Each one asks the leader, acts, and asks again,
// because a request that times out may still have been committed.
#pragma once

#include "rescue/live/rejoin/cluster.h"
#include "rescue/live/rejoin/waiter.h"

namespace rescue::rejoin {

// The reason for a step to wait. If the wait times out, `steps` become the error's.
std::unexpected<Error> NotYet(std::string reason, Steps steps = {});

class Membership {
 public:
  // Returns true when the step is done. An error is the reason to wait, if its kind is kOther.
  using Attempt = std::function<Result<bool>(const Cluster&)>;

  // All arguments but the last must outlive this object.
  Membership(EtcdClient& client, ClusterWatcher& watcher, const LocalMember& local,
             const Plan& plan, Waiter waiter)
      : client_(client),
        watcher_(watcher),
        local_(local),
        plan_(plan),
        waiter_(std::move(waiter)) {}

  // Waits until etcd accepts a new learner, and checks the preconditions once more. Errors
  // (kRefused): "plan-stale", and those of causes::MayRejoin.
  Status WaitForTurn();
  // Also disarms the CORRUPT alarms of members that are no longer listed. They block all writes.
  Status RemoveOldMember();
  // Adds a learner, or with Plan::adds_voter a voter, and returns its ID.
  Result<std::uint64_t> AddMember();
  // Removes a new member that would block writes or other machines, and disarms its alarms.
  // Returns `reason`, which also says so if the removal has failed.
  Error Withdraw(std::uint64_t id, Error reason);

  // Repeats the attempt with the leader's current member list until it is done, is refused, or makes
  // no progress.
  Status Repeat(const Attempt& attempt, bool with_survey = false);
  Waiter& waiter() { return waiter_; }

 private:
  // Asks the leader to remove the member, or to hand over its leadership first. Never returns true.
  Result<bool> RequestRemoval(const Cluster& cluster, std::uint64_t id);
  Status DisarmFormerMembers(const Cluster& cluster);
  Error ExplainRefusedAddition(const Cluster& cluster, const Error& error) const;
  std::uint64_t old_id() const { return plan_.listed ? plan_.listed->id : 0; }

  EtcdClient& client_;
  ClusterWatcher& watcher_;
  const LocalMember& local_;
  const Plan& plan_;
  Waiter waiter_;
};

}  // namespace rescue::rejoin
