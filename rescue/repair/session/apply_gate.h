// Stands before every plan and every write: it observes the node and the cluster, and asks
// causes::MayApply. Private to this library.
#pragma once

#include "rescue/advice/causes/may_apply.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/session/stages.h"

namespace rescue::session {

class ApplyGate {
 public:
  // Observes at the first call, and judges by the plan that the outcome has by now. The target need
  // not be open.
  Status Check(const Context& context, const datadir::Target& target);
  // Returns the refusal instead of `failure` if the cluster is the reason not to go on. The usual
  // advice for missing data, a restore, is wrong while other members are running.
  Status Explain(const Context& context, const datadir::Target& target, Status failure);
  // The next Check observes again.
  void Forget() { observed_.reset(); }

  bool has_refused() const { return has_refused_; }
  // Of the last Check that passed.
  const causes::ApplyPermit& permit() const { return permit_; }
  // For a backup, whose members are known only once it has been read.
  void AddMembersOfBackup(const std::vector<raftlog::Member>& members);
  // Null if nothing has been observed.
  const live::MemberSurvey* survey() const { return observed_ ? &observed_->survey : nullptr; }

 private:
  std::optional<observe::Observed> observed_;
  causes::ApplyPermit permit_;
  bool has_refused_ = false;
};

}  // namespace rescue::session
