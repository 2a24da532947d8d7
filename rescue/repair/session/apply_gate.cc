#include "rescue/repair/session/apply_gate.h"

namespace rescue::session {
namespace {

std::optional<observe::Observed> ObserveForApply(const Context& context,
                                                 const datadir::Target& target) {
  const Request& request = context.request;
  const etcd::PlanOptions& plan = request.change.options;
  observe::Options options;
  // Nothing overrides the refusal to compact beside a leader.
  options.probe = plan.compact || !plan.accepted.contains("members-answer");
  options.check_database = false;
  options.is_for_apply = true;
  options.name = plan.name;
  if (context.outcome.findings) options.findings = &*context.outcome.findings;
  if (target.data) return observe::Observe(target, options);
  if (request.disk) return std::nullopt;
  auto observed = observe::ObserveDirectory(request.data_directory, request.journal_directory,
                                            request.log_directory, options);
  return observed ? std::optional(*std::move(observed)) : std::nullopt;
}

}  // namespace

Status ApplyGate::Check(const Context& context, const datadir::Target& target) {
  if (!observed_) observed_ = ObserveForApply(context, target);
  if (!observed_) return {};
  const Request& request = context.request;
  Outcome& outcome = context.outcome;
  causes::ApplyIntent intent = {.restores_backup = RestoresBackup(request),
                                .backup_revision = outcome.backup ? outcome.backup->revision : 0,
                                .compacts = request.change.options.compact,
                                .accepts_loss = request.change.options.accept_loss,
                                .writes = outcome.plan && !outcome.plan->nothing_to_do(),
                                .accepted = request.change.options.accepted};
  auto permit = causes::MayApply(observed_->observations, intent);
  // `plan --from` is also the way to examine a backup while the cluster works.
  const bool only_examines = intent.restores_backup && request.command == Command::kPlan;
  if (!permit && only_examines) {
    outcome.apply_refusal = permit.error();
    intent.ignores_running_members = true;
    permit = causes::MayApply(observed_->observations, intent);
  }
  has_refused_ = !permit;
  ASSIGN_OR_RETURN(permit_, std::move(permit));
  return {};
}

Status ApplyGate::Explain(const Context& context, const datadir::Target& target, Status failure) {
  const Status allowed = Check(context, target);
  const bool is_about_cluster = !allowed && (allowed.error().code == "members-answer" ||
                                             allowed.error().code == "certificates-ended");
  // A running etcd keeps its own refusal, unless expired certificates are why it waits.
  const bool stays = failure.error().code == "in-use" && is_about_cluster &&
                     allowed.error().code == "members-answer";
  return is_about_cluster && !stays ? allowed : failure;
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
