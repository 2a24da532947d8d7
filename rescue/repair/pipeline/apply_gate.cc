#include "rescue/repair/pipeline/apply_gate.h"

#include "rescue/repair/pipeline/live_node.h"

namespace rescue::session {
namespace {

observe::Options OptionsForApply(const Request& request, const Inspected& inspected) {
  const etcd::PlanOptions& plan = request.change.options;
  observe::Options options;
  // Nothing overrides the refusal to compact beside a leader.
  options.probe = plan.compact || !plan.accepted.contains("members-answer");
  options.check_database = false;
  options.is_for_apply = true;
  options.is_for_restore = RestoresBackup(request);
  options.name = plan.name;
  options.findings = inspected.findings.get();
  return options;
}

}  // namespace

Result<observe::Observed> ApplyGate::Observe(const Request& request, const datadir::Target& target,
                                             const observe::Options& options) {
  const LiveNode* const live = request.live;
  if (!source_) {
    source_ = live != nullptr ? live->NewSource() : std::make_unique<observe::LiveSource>();
  }
  if (target.data) return observe::Observe(target, options, *source_);
  if (request.disk || live == nullptr) {
    return Fail(ErrorKind::kUsage, "no-target", "cannot observe the member: its data is not open");
  }
  return live->ObserveDirectory(request, options, *source_);
}

Status ApplyGate::Check(const Request& request, const datadir::Target& target,
                        const Planned& planned) {
  const etcd::PlanOptions& options = request.change.options;
  if (!observed_) {
    auto observed = Observe(request, target, OptionsForApply(request, planned));
    // The data cannot be opened, so there is nothing to write to.
    if (!observed) return {};
    observed_ = *std::move(observed);
  }
  causes::ApplyIntent intent = {.restores_backup = RestoresBackup(request),
                                .backup_revision = planned.backup ? planned.backup->revision : 0,
                                .backup_keys = planned.backup ? planned.backup->keys : nullptr,
                                .compacts = options.compact,
                                .accepts_loss = options.accept_loss,
                                .writes = planned.plan && !planned.plan->nothing_to_do(),
                                .is_unattended = request.is_unattended,
                                .accepted = options.accepted};
  auto permit = causes::MayApply(observed_->observations, intent);
  // `plan --from` is also the way to examine a backup while the cluster works.
  const bool only_examines = intent.restores_backup && request.command == Command::kPlan;
  if (!permit && only_examines) {
    apply_refusal_ = permit.error();
    intent.ignores_running_members = true;
    permit = causes::MayApply(observed_->observations, intent);
  }
  has_refused_ = !permit;
  if (!permit && permit.error().code == "certificates-ended" && request.command == Command::kApply)
    permit.error().message.insert(0, "nothing was changed: ");
  ASSIGN_OR_RETURN(permit_, std::move(permit));
  return {};
}

Error ApplyGate::Explain(const Request& request, const datadir::Target& target, Error failure) {
  Status allowed = Check(request, target);
  if (allowed) return failure;
  const std::string& code = allowed.error().code;
  // A running etcd keeps its own refusal, unless expired certificates are why it waits.
  const bool is_the_reason =
      code == "certificates-ended" || (code == "members-answer" && failure.code != "in-use");
  return is_the_reason ? std::move(allowed).error() : std::move(failure);
}

void ApplyGate::AddMembersOfBackup(const std::vector<raftlog::Member>& members) {
  const bool knows_members = observed_ && !observed_->observations.others.empty();
  if (!knows_members && !members.empty()) {
    auto left_behind = std::move(permit_.left_behind);
    permit_ = causes::PermitForMembersOfBackup(members);
    permit_.left_behind = std::move(left_behind);
  }
}

}  // namespace rescue::session
