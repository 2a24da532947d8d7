// Inspect, Plan and Rehearse (stages.h). Whatever can fail is meant to fail here.
#include "rescue/repair/datadir/renamed_segments.h"
#include "rescue/repair/datadir/set_aside.h"
#include "rescue/repair/pipeline/missing_members.h"
#include "rescue/repair/pipeline/stages.h"
#include "rescue/repair/pipeline/warnings.h"

namespace rescue::session {
namespace {

// A rehearsal that was killed leaves a journal for an overlay that no longer exists.
Status RemoveRehearsal(FileSystem& files, const std::string& directory) {
  const auto entries = files.List(directory);
  if (!entries && IsNotFound(entries.error())) return {};
  if (!entries) return Fail(entries.error());
  for (const auto& entry : *entries) {
    RETURN_IF_ERROR(files.Remove(JoinPath(directory, entry.name)));
  }
  return files.Remove(directory);
}

// Applies, verifies and undoes the edits on the overlay, so that the disk only gets what has worked.
Status TryOnOverlay(const Instance& instance, const Planned& planned) {
  const edit::EditList& edits = planned.plan->edits;
  const datadir::Target& target = instance.target();
  // A journal directory that the operator has named is not on the overlay, which may have no room
  // for a journal. The rehearsal then uses a directory beside the named one.
  const datadir::JournalPlace& real = target.journal;
  const std::string scratch = instance.request().journal_directory.empty()
                                  ? "etcd-rescue.rehearsal"
                                  : real.directory + ".rehearsal";
  RETURN_IF_ERROR(RemoveRehearsal(*real.files, scratch));
  const auto rehearse = [&]() -> Status {
    const edit::FileVersions written = edit::PredictVersions(*target.data, edits);
    RETURN_IF_ERROR(edit::Apply(*target.data, *real.files, scratch, edits, "rehearsal"));
    RETURN_IF_ERROR(SimulateStart(instance, planned, written, /*check_backend=*/false));
    RETURN_IF_ERROR(edit::Undo(*target.data, *real.files, scratch));
    return {};
  };
  const Status rehearsal = rehearse();
  RETURN_IF_ERROR(RemoveRehearsal(*real.files, scratch));
  return rehearsal;
}

Result<std::string> RehearseChange(const Instance& instance, Rehearsed& result) {
  ASSIGN_OR_RETURN(std::string text,
                   instance.change.Rehearse(instance.context, instance.place, result));
  const edit::EditList& edits = result.plan->edits;
  // A new database does not fit into memory. It is verified where it is built, beside the old one.
  const bool builds = std::ranges::any_of(edits, [](const edit::Edit& edit) {
    return std::holds_alternative<edit::BuildDirectory>(edit);
  });
  const bool only_plans = instance.request().command == Command::kPlan;
  if (only_plans || edits.empty() || builds || !instance.place.is_scratch()) return text;
  RETURN_IF_ERROR(TryOnOverlay(instance, result));
  return text + "; the plan was applied and rolled back on a copy-on-write overlay";
}

std::optional<report::KeptReport> ReadLastReport(const datadir::JournalPlace& journal) {
  return report::ReadKeptReport(*journal.files, journal.directory).value_or(std::nullopt);
}

}  // namespace

Result<Inspected> Inspect(const Instance& instance) {
  const Context& context = instance.context;
  auto inspected = context.Produce(Inspected(), [&](Inspected& result) {
    return context.Do(Stage::kInspect,
                      [&] { return instance.change.Inspect(context, instance.place, result); });
  });
  const bool lacks_data = !inspected && inspected.error().code == "no-data-directory";
  if (!lacks_data || !NeedsPlan(context.request.command)) return inspected;
  return Fail(instance.gate.Explain(context.request, instance.target(), inspected.error()));
}

Result<Planned> Plan(const Instance& instance, Inspected inspected) {
  const Context& context = instance.context;
  const datadir::Target& target = instance.target();
  return context.Extend<Planned>(std::move(inspected), [&](Planned& result) -> Status {
    RETURN_IF_ERROR(CheckNotCancelled(context));
    RETURN_IF_ERROR(instance.gate.Check(context.request, target, result));
    if (result.findings) RETURN_IF_ERROR(datadir::RefuseRenamedSegments(target, *result.findings));
    RETURN_IF_ERROR(context.Do(
        Stage::kPlan, [&] { return instance.change.Plan(context, instance.place, result); }));
    // For a single member, the answer depends on whether the plan writes.
    RETURN_IF_ERROR(instance.gate.Check(context.request, target, result));
    AddNodeWarnings(target, result);
    result.into_place = datadir::UseOnThisNodeStep(target, result.plan->cluster.survivor);
    result.missing_before = MissingBefore(target.journal, result.findings.get())
                                .value_or(std::vector<raftlog::Member>());
    return {};
  });
}

Result<Rehearsed> Rehearse(const Instance& instance, Planned planned) {
  const Context& context = instance.context;
  ApplyGate& gate = instance.gate;
  return context.Extend<Rehearsed>(std::move(planned), [&](Rehearsed& result) -> Status {
    RETURN_IF_ERROR(instance.place.Review(result));
    if (instance.change.IsRehearsed(context.request)) {
      RETURN_IF_ERROR(
          context.Do(Stage::kRehearse, [&] { return RehearseChange(instance, result); }));
    }
    if (RestoresBackup(context.request)) {
      // The backup's revision and members may be known only now.
      RETURN_IF_ERROR(gate.Check(context.request, instance.target(), result));
      gate.AddMembersOfBackup(result.plan->cluster.removed);
    }
    if (gate.apply_refusal()) result.apply_refusal = gate.apply_refusal();
    AddMemberWarnings(context.request, gate.permit(), result);
    if (!instance.is_first) return {};
    if (result.plan->nothing_to_do()) result.former = ReadLastReport(instance.target().journal);
    if (result.former && IsOfOtherCluster(*result.former, result.findings.get()))
      result.former.reset();
    return instance.place.WeighOtherDisks(result);
  });
}

}  // namespace rescue::session
