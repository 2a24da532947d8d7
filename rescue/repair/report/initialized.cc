#include "rescue/repair/report/initialized.h"

#include <ctime>

#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/report.h"

namespace rescue::report {
namespace {

std::string_view DescribeInitialization(const Initialized& done) {
  if (done.found.state == DirectoryState::kValid) return "nothing";
  if (done.is_first_start) return "nothing: etcd starts without data, as in a new installation";
  if (done.repairs) return done.is_applied ? "repaired the data" : "repair the data";
  if (done.is_applied) return "restored from the backup";
  return done.found.restore ? "restore from the backup" : "nothing was done: see the error message";
}

}  // namespace

std::string_view Name(DirectoryState state) {
  return WordFor(state, {"valid", "wrong-volume", "missing", "bad-structure", "corrupt",
                         "backend-corrupt", "unknown", "behind-backup", "in-use"});
}

std::string_view Describe(DirectoryState state) {
  return WordFor(state, {"valid", "on the wrong volume", "missing", "incomplete", "corrupt",
                         "corrupt database", "unknown", "older than the backup", "in use"});
}

std::string_view EtcdbrctlName(DirectoryState state) {
  return WordFor(
      state, {"DataDirectoryValid", "WrongVolumeMounted", "DataDirectoryNotExist",
              "DataDirectoryInvStruct", "DataDirectoryCorrupt", "BoltDBCorrupt",
              "DataDirectoryStatusUnknown", "RevisionConsistencyError", "FailToOpenBoltDBError"});
}

nlohmann::json ToJson(const Initialized& done) {
  const DirectoryVerdict& verdict = done.found;
  nlohmann::json document = {{"state", Name(verdict.state)},
                             {"etcdbrctl_state", EtcdbrctlName(verdict.state)},
                             {"reason", verdict.reason},
                             {"restore", verdict.restore},
                             {"restored", done.is_applied && !done.repairs},
                             {"backup_revision", verdict.backup.revision}};
  if (verdict.survivor) {
    document["backend_revision"] = verdict.survivor->backend;
    document["log_only_writes"] = verdict.survivor->log_only;
  }
  if (!verdict.cause.empty()) document["cause"] = verdict.cause;
  if (!done.change) return document;
  if (done.repairs) document["repaired"] = done.is_applied;
  if (done.change->plan) document["plan"] = PlanJson(*done.change);
  if (done.is_applied) {
    document["revision"] = done.change->plan->database.revision_after;
    document["journal"] = done.change->journal_path;
  }
  return document;
}

TextLines ToText(const Initialized& done) {
  const DirectoryVerdict& verdict = done.found;
  TextLines lines;
  Row(lines, "directory", "{} (etcdbrctl calls this {})", Describe(verdict.state),
      EtcdbrctlName(verdict.state));
  if (!verdict.reason.empty()) Row(lines, "because", "{}", verdict.reason);
  if (verdict.survivor) {
    Row(lines, "revision", "{}", Describe(*verdict.survivor));
  }
  if (verdict.backup.revision > 0) {
    Row(lines, "compared", "with the {}", Describe(verdict.backup, std::time(nullptr)));
  }
  Row(lines, done.is_applied ? "done" : "to do", "{}", DescribeInitialization(done));
  if (!done.change || !done.change->plan) return lines;
  // The store was not verified, and may be as damaged as the member was.
  if (done.repairs && done.is_applied)
    Row(lines, "afterwards", "{}", SnapshotAdvice(done.change->host));
  lines.emplace_back();
  const Command command = done.is_applied ? Command::kApply : Command::kPlan;
  for (auto& line : LayOut(Answer(command, *done.change))) lines.push_back(std::move(line));
  return lines;
}

}  // namespace rescue::report
