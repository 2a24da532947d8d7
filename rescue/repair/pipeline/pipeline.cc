// find -> unlock -> inspect -> plan -> rehearse -> apply -> verify -> close
#include "rescue/repair/pipeline/pipeline.h"

#include <random>

#include "rescue/common/base/exception.h"
#include "rescue/repair/pipeline/stages.h"

namespace rescue::session {
namespace {

// The rescue, for `plan` and `apply`. If it ends early, RunPipeline closes what is open.
Status Rescue(Session& session) {
  ASSIGN_OR_RETURN(Place* const found, Find(session));
  ASSIGN_OR_RETURN(const Instances unlocked, Unlock(session, *found));
  if (session.context.request.when_open) session.context.request.when_open(found->target());

  // These stages only read. They run for each etcd on the disk before any is changed.
  const auto prepare = [](const Instance& instance) -> Result<Rehearsed> {
    ASSIGN_OR_RETURN(Inspected inspected, Inspect(instance));
    ASSIGN_OR_RETURN(Planned planned, Plan(instance, std::move(inspected)));
    return Rehearse(instance, std::move(planned));
  };
  ASSIGN_OR_RETURN(std::vector<Rehearsed> rehearsed, unlocked.PrepareEach(prepare));
  // Planning has shown how a disk has to be prepared.
  if (session.context.request.disk) PublishPlace(session.context, *found, /*plan=*/nullptr);

  if (!IsToBeWritten(session.context.request, *found, rehearsed)) return {};
  RETURN_IF_ERROR(Confirm(unlocked, rehearsed));

  // From here on the data changes, behind an undo journal.
  const auto write = [](const Instance& instance, Rehearsed plan) -> Status {
    ASSIGN_OR_RETURN(Applied applied, Apply(instance, std::move(plan)));
    ASSIGN_OR_RETURN(Verified verified, Verify(instance, std::move(applied)));
    return KeepReport(instance, std::move(verified));
  };
  RETURN_IF_ERROR(unlocked.WriteEach(std::move(rehearsed), write));

  return Close(session);
}

// `inspect`, `verify`, and the tasks of other read-only commands.
Status ReadOnly(Session& session) {
  ASSIGN_OR_RETURN(Place* const found, Find(session));
  ASSIGN_OR_RETURN(const Instances unlocked, Unlock(session, *found));
  const Request& request = session.context.request;
  if (request.command == Command::kInspect) return unlocked.InspectEach(Inspect);
  RETURN_IF_ERROR(found->PinRunningData());
  if (request.command == Command::kReadOnlyTask) {
    return session.context.Do(Stage::kLook, [&] { return request.look(found->target()); });
  }
  RETURN_IF_ERROR(VerifyAsItIs(unlocked.first()));
  return unlocked.ForEachOther(VerifyAsItIs);
}

Status RunCommand(Session& session) {
  const Command command = session.context.request.command;
  if (NeedsPlan(command)) return Rescue(session);
  if (command == Command::kUndo) return Undo(session);
  return command == Command::kDiagnose ? Diagnose(session) : ReadOnly(session);
}

// The token is new, so that no former member can know the IDs that are derived from it. It is chosen
// once for the run, because a plan that is made again must be the same.
Request WithClusterToken(Request request) {
  etcd::PlanOptions& options = request.change.options;
  if (!options.token.empty() || options.keep_ids) return request;
  std::random_device random;
  options.token = fmt::format("etcd-rescue-{:08x}{:08x}", random(), random());
  options.token_is_random = true;
  return request;
}

// After a failure, a plan is shown only if it was applied, or has passed its rehearsal. An overlay
// that has overflowed makes that rehearsal worthless.
bool IsPlanProven(const Outcome& outcome, const Error& failure) {
  const bool is_rehearsed = std::ranges::any_of(outcome.stages, [](const StageTime& stage) {
    return stage.stage == Stage::kRehearse && stage.ok;
  });
  return outcome.applied || (is_rehearsed && failure.code != "view-full");
}

}  // namespace

Status RunPipeline(const Request& request, PlaceMaker make_place, std::unique_ptr<Change> change,
                   Observer& observer, Outcome& outcome) {
  try {
    const Request complete = WithClusterToken(request);
    Session session{.context = Context(complete, observer, outcome),
                    .make_place = make_place,
                    .change = std::move(change)};
    Status done = Close(session, ExplainEnd(session, RunCommand(session)));
    if (!done && !IsPlanProven(outcome, done.error())) outcome.plan.reset();
    return done;
  } catch (const std::exception& exception) {
    // The session's destructor has closed what was open.
    Error error = ErrorFromException(exception);
    if (outcome.applied) {
      error.kind = ErrorKind::kVerificationFailed;
      error.hint =
          "check the same data with the `verify` command; the change was written and has not been "
          "rolled back";
    }
    return Fail(std::move(error));
  }
}

}  // namespace rescue::session
