// Stands before every plan and every write: it observes the node and the cluster, and asks
// causes::MayApply. Private to this library.
#pragma once

#include "rescue/advice/causes/may_apply.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/pipeline/context.h"

namespace rescue::session {

class ApplyGate {
 public:
  // Observes at the first call, and judges by as much of the plan as there is. The target need not
  // be open.
  Status Check(const Request& request, const datadir::Target& target, const Planned& planned = {});
  // Returns the refusal instead of `failure` if the cluster is the reason not to go on. The usual
  // advice for missing data, a restore, is wrong while other members are running.
  Error Explain(const Request& request, const datadir::Target& target, Error failure);
  // The next Check observes again.
  void Forget() {
    observed_.reset();
    source_.reset();
  }

  bool has_refused() const { return has_refused_; }
  // Of the last Check that passed.
  const causes::ApplyPermit& permit() const { return permit_; }
  // What apply would answer to a plan that only examines a backup.
  const std::optional<Error>& apply_refusal() const { return apply_refusal_; }
  // For a backup, whose members are known only once it has been read.
  void AddMembersOfBackup(const std::vector<raftlog::Member>& members);
  // Observes the member, without asking the others again. The target need not be open. Fails for a
  // disk that is not, and as LiveNode::ObserveDirectory.
  Result<observe::Observed> Observe(const Request& request, const datadir::Target& target,
                                    const observe::Options& options);

 private:
  std::unique_ptr<observe::LiveSource> source_;
  std::optional<observe::Observed> observed_;
  causes::ApplyPermit permit_;
  std::optional<Error> apply_refusal_;
  bool has_refused_ = false;
};

}  // namespace rescue::session
