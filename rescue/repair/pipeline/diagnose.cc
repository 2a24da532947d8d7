// The diagnosis (stages.h): as a command, and as the explanation of a run that has written nothing.
#include "rescue/repair/pipeline/stages.h"

namespace rescue::session {
namespace {

// Reuses what the run has found out.
Result<causes::Diagnosis> MakeDiagnosis(Session& session) {
  const Context& context = session.context;
  const Request& request = context.request;
  const Outcome& known = context.published();
  const observe::Options options = {
      .probe = !request.change.options.accepted.contains("members-answer"),
      .check_database = !request.quick,
      .reads_keys = request.reads_keys && !known.summary,
      .name = request.change.options.name,
      .access = request.access,
      .findings = known.findings.get(),
      .advice = known.advice ? &*known.advice : nullptr};
  ASSIGN_OR_RETURN(observe::Observed observed,
                   session.gate.Observe(request, session.place->target(), options));
  if (etcd::Copy& summary = observed.observations.data.summary;
      !known.summary && summary.usable()) {
    context.Publish(Inspected{known.journals, known.findings, std::move(summary)});
  }
  context.Publish(report::Diagnosed{observed.diagnosis});
  return std::move(observed.diagnosis);
}

bool IsInUse(const Status& done) { return !done && done.error().code == "in-use"; }

bool NeedsExplanation(const Session& session, const Status& done) {
  const Request& request = session.context.request;
  if (!request.diagnose || (!done && done.error().code == "cancelled")) return false;
  if (session.gate.has_refused()) return true;
  if (RestoresBackup(request) || request.before_undo) return false;
  return request.command == Command::kInspect || request.command == Command::kPlan ||
         (request.command == Command::kApply && IsInUse(done));
}

}  // namespace

Status Diagnose(Session& session) {
  ASSIGN_OR_RETURN(Place* const found, Find(session));
  if (session.context.request.disk) RETURN_IF_ERROR(Unlock(session, *found));
  return session.context.Do(Stage::kInspect, [&]() -> Result<std::string> {
    ASSIGN_OR_RETURN(const causes::Diagnosis diagnosis, MakeDiagnosis(session));
    return diagnosis.first().summary;
  });
}

Status ExplainEnd(Session& session, Status done) {
  if (!session.place || !NeedsExplanation(session, done)) return done;
  const auto diagnosis = MakeDiagnosis(session);
  if (!IsInUse(done) || !diagnosis || !diagnosis->serves) return done;
  return Fail(ErrorKind::kRefused, "in-use",
              diagnosis->is_healthy() ? "the cluster is healthy and needs no rescue"
                                      : "the cluster has a leader and needs no rescue");
}

}  // namespace rescue::session
