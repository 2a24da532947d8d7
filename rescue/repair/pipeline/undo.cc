// The command undo (stages.h).
#include "rescue/common/base/json.h"
#include "rescue/etcd/inspect/zeroed_sectors.h"
#include "rescue/repair/datadir/interrupted_apply.h"
#include "rescue/repair/pipeline/stages.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/markdown.h"
#include "rescue/repair/report/report.h"

namespace rescue::session {
namespace {

Result<Inspected> ReadJournals(const Instance& instance) {
  return instance.context.Produce(Inspected(), [&](Inspected& result) -> Status {
    ASSIGN_OR_RETURN(result.journals, ListJournals(instance.target()));
    return {};
  });
}

// A journal does not record a separate WAL directory. Without it, all WAL files seem to be missing.
Result<edit::UndoOutcome> UndoEdits(const datadir::Target& target) {
  auto undone = edit::Undo(*target.data, *target.journal.files, target.journal.directory);
  if (undone || undone.error().code != "changed-since") return undone;
  ASSIGN_OR_RETURN(const bool has_log, Exists(*target.data, etcd::kLogDirectory));
  if (has_log) return undone;
  Error error = std::move(undone).error();
  error.message += fmt::format("; the data directory has no {}", etcd::kLogDirectory);
  error.hint =
      Offer("[if the WAL is in another directory, specify that directory with <--wal-dir>]");
  return Fail(std::move(error));
}

std::size_t CountDeletedFiles(const datadir::JournalPlace& journal) {
  const auto kept =
      report::ReadKeptReport(*journal.files, journal.directory).value_or(std::nullopt);
  return kept ? ValueAt(kept->document, "/disk/preparation/deleted").size() : 0;
}

Status RollBack(const Instance& instance) {
  const datadir::Target& target = instance.target();
  return instance.context.Do(Stage::kUndo, [&]() -> Result<std::string> {
    const std::size_t deleted_files = CountDeletedFiles(target.journal);
    ASSIGN_OR_RETURN(const auto starts, datadir::PlanRevertingStarts(target));
    RETURN_IF_ERROR(edit::Revert(*target.data, starts.edits));
    ASSIGN_OR_RETURN(const auto undone, starts.outcome ? *starts.outcome : UndoEdits(target));
    report::RemoveReport(*target.journal.files, target.journal.directory, undone);
    instance.context.Publish(
        report::Undone{undone, etcd::WithZeroedSectors(*target.data).any(), deleted_files});
    RETURN_IF_ERROR(ReadJournals(instance));
    return fmt::format("edits rolled back: {}", undone.edits_undone);
  });
}

Status ConfirmUndo(Session& session, Place& found) {
  ASSIGN_OR_RETURN(const Instances unlocked, Unlock(session, found));
  RETURN_IF_ERROR(ReadJournals(unlocked.first()));
  RETURN_IF_ERROR(unlocked.ForEachOther([](const Instance& other) -> Status {
    RETURN_IF_ERROR(ReadJournals(other));
    return {};
  }));
  RETURN_IF_ERROR(report::CheckUndo(session.context.published()));
  found.ReleaseLocks();
  return session.context.request.confirm();
}

}  // namespace

Status Undo(Session& session) {
  ASSIGN_OR_RETURN(Place* const found, Find(session));
  if (session.context.request.confirm) RETURN_IF_ERROR(ConfirmUndo(session, *found));
  const Instances instances(session);
  RETURN_IF_ERROR(instances.OpenToWrite(/*plan=*/nullptr));
  session.context.Publish(found->Describe(/*plan=*/nullptr));
  RETURN_IF_ERROR(instances.ForEachOther([](const Instance& other) -> Status {
    ASSIGN_OR_RETURN(const Inspected inspected, ReadJournals(other));
    return inspected.journals.empty() ? Status() : RollBack(other);
  }));
  return RollBack(instances.first());
}

}  // namespace rescue::session
