// Confirm, Apply, Verify and the report (stages.h).
#include "rescue/advice/procedures/etcdctl_steps.h"
#include "rescue/repair/datadir/changing_files.h"
#include "rescue/repair/pipeline/stages.h"
#include "rescue/repair/pipeline/warnings.h"
#include "rescue/repair/report/report.h"

namespace rescue::session {
namespace {

Status ReadBack(const Instance& instance, bool check_backend, Verified& result) {
  return instance.context.Do(Stage::kVerify, [&]() -> Result<std::string> {
    Result<etcd::BootVerdict> verdict;
    // An etcd in a crash loop may already be running on the new files.
    (void)datadir::ReadConsistently(instance.target(), [&] {
      verdict = SimulateStart(instance, result, result.written, check_backend);
      return verdict || !instance.place.HasEtcdStarted();
    });
    ASSIGN_OR_RETURN(result.verdict, std::move(verdict));
    ASSIGN_OR_RETURN(result.journals, ListJournals(instance.target()));
    return fmt::format(
        "member {} would start as a single-member cluster; entries up to {} are committed",
        Hex16(result.verdict->self), result.verdict->state.replayed_to);
  });
}

Status AsFailedVerification(Status status) {
  if (!status) status.error().kind = ErrorKind::kVerificationFailed;
  return status;
}

// A result that could not be read is unknown and not wrong, so it stays. So do replaced files that
// an etcd may have opened meanwhile.
Status TakeBack(const Instance& instance, Error failure, Verified& result) {
  const datadir::Target& target = instance.target();
  const bool is_in_place = result.plan->strategy == etcd::Strategy::kForceNewCluster &&
                           !result.plan->database.compaction;
  if (IsReadError(failure) || (!is_in_place && instance.place.HasEtcdStarted()) ||
      !edit::Undo(*target.data, *target.journal.files, target.journal.directory)) {
    failure.message += "; the change was not rolled back";
    failure.hint = "keep etcd stopped, run `undo`, and then try again";
    return AsFailedVerification(Fail(std::move(failure)));
  }
  result.applied.reset();
  return Fail(ErrorKind::kRolledBack, "apply-rolled-back",
              failure.message + "; all changes were rolled back", failure.hint);
}

// Pages that no edit touches were checked by the inspection, and a new database when it was built.
bool NeedsPageCheck(const Request& request, const Applied& applied) {
  const bool is_checked =
      applied.built || (applied.findings && OnlyCommitIsNew(*applied.findings, *applied.plan));
  const bool only_appends = applied.plan->state.keys.empty();
  return !(request.quick && only_appends) && !is_checked &&
         applied.plan->database.backend_pages > 0;
}

// The next steps depend on the node as it is now, and on the users in the new data.
void PublishSiteAfter(const Instance& instance, const Verified& verified) {
  report::Site site = instance.place.Describe(&*verified.plan);
  if (const etcd::Findings* const data = verified.result(); data != nullptr && data->backend) {
    site.host = procedures::WithUser(site.host, data->backend->users);
  }
  instance.context.Publish(instance.place.facts());
  instance.context.Publish(site);
}

}  // namespace

bool IsToBeWritten(const Request& request, const Place& place,
                   const std::vector<Rehearsed>& plans) {
  const auto writes = [](const Rehearsed& one) { return !one.plan->nothing_to_do(); };
  return request.command == Command::kApply &&
         (place.needs_preparation() || std::ranges::any_of(plans, writes));
}

Status Confirm(const Instances& unlocked, const std::vector<Rehearsed>& plans) {
  const Instance first = unlocked.first();
  if (!first.request().confirm) return {};
  first.place.ReleaseLocks();
  RETURN_IF_ERROR(first.request().confirm());
  // Other members may have come back meanwhile.
  first.gate.Forget();
  return first.gate.Check(first.request(), first.target(), plans.front());
}

Result<Applied> Apply(const Instance& instance, Rehearsed rehearsed) {
  const Context& context = instance.context;
  return context.Extend<Applied>(std::move(rehearsed), [&](Applied& result) {
    return context.Do(Stage::kApply, [&]() -> Result<std::string> {
      result.was_shown = context.request.confirm != nullptr;
      if (instance.is_reopened) {
        RETURN_IF_ERROR(instance.change.PlanAgain(context, instance.place, result));
        AddNodeWarnings(instance.target(), result);
        AddMemberWarnings(context.request, result.members, result);
      }
      return instance.change.Apply(context, instance.place, result);
    });
  });
}

Result<Verified> Verify(const Instance& instance, Applied applied) {
  const bool check_backend = NeedsPageCheck(instance.request(), applied);
  return instance.context.Extend<Verified>(std::move(applied), [&](Verified& result) -> Status {
    Status verified = ReadBack(instance, check_backend, result);
    result.plan->state.keys.clear();
    if (!verified) return TakeBack(instance, std::move(verified).error(), result);
    if (instance.is_first) instance.place.RestateLosses(*result.plan);
    PublishSiteAfter(instance, result);
    return {};
  });
}

Status KeepReport(const Instance& instance, Verified verified) {
  if (!instance.request().change.keep_report) return {};
  const datadir::Target& target = instance.target();
  const Status kept =
      report::KeepReport(*target.journal.files, target.journal.directory, *target.data,
                         instance.request().command, instance.context.published());
  if (kept) return {};
  verified.plan->warnings.push_back("the report could not be saved: " + kept.error().message);
  instance.context.Publish(verified);
  return {};
}

Status VerifyAsItIs(const Instance& instance) {
  RETURN_IF_ERROR(datadir::RefuseUnfinished(instance.target()));
  RETURN_IF_ERROR(instance.context.Produce(Verified(), [&](Verified& result) {
    return AsFailedVerification(ReadBack(instance, !instance.request().quick, result));
  }));
  return {};
}

Result<etcd::BootVerdict> SimulateStart(const Instance& instance, const Planned& before,
                                        const edit::FileVersions& written, bool check_backend) {
  const FileView& data = *instance.target().data;
  auto inspection =
      InspectOptionsFor(instance.context, instance.target(), Stage::kVerify, before.findings.get());
  inspection.check_backend = check_backend;
  // The page check after a repair reads the whole database, not only the edited pages.
  auto findings = check_backend ? etcd::Inspect(data, inspection)
                                : etcd::Inspect(edit::EditedView(data, written), inspection);
  RETURN_IF_ERROR(findings);
  ASSIGN_OR_RETURN(etcd::BootVerdict verdict, etcd::Verify(*findings));
  if (before.plan) RETURN_IF_ERROR(etcd::CheckPromise(data, *findings, before.plan->state));
  // A plan has stated this loss.
  if (before.plan || findings->recovery.zeroed_key.empty()) return verdict;
  return Fail(ErrorKind::kVerificationFailed, "values-damaged", findings->recovery.cause,
              "start etcd, and overwrite or delete that key");
}

}  // namespace rescue::session
