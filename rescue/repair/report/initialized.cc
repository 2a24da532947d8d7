#include "rescue/repair/report/initialized.h"

#include <ctime>

#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/report.h"

namespace rescue::report {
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
  nlohmann::json document = {
      {"state", Name(verdict.state)}, {"etcdbrctl_state", EtcdbrctlName(verdict.state)},
      {"reason", verdict.reason},     {"restore", verdict.restore},
      {"restored", done.restored},    {"backup_revision", verdict.backup.revision}};
  if (verdict.survivor) {
    document["backend_revision"] = verdict.survivor->backend;
    document["log_only_writes"] = verdict.survivor->log_only;
  }
  if (!done.restore) return document;
  if (done.restore->plan) document["plan"] = PlanJson(*done.restore);
  if (done.restored) {
    document["revision"] = done.restore->plan->revision_after;
    document["journal"] = done.restore->journal_path;
  }
  return document;
}

std::vector<std::string> ToText(const Initialized& done) {
  const DirectoryVerdict& verdict = done.found;
  TextLines lines;
  Row(lines, "directory", "{} (etcdbrctl calls this {})", Describe(verdict.state),
      EtcdbrctlName(verdict.state));
  if (!verdict.reason.empty()) Row(lines, "because", "{}", verdict.reason);
  if (verdict.survivor) {
    Row(lines, "revision", "{} in the database, and up to {} more in the WAL",
        verdict.survivor->backend, verdict.survivor->log_only);
  }
  if (verdict.backup.revision > 0) {
    Row(lines, "compared", "with the {}", Describe(verdict.backup, std::time(nullptr)));
  }
  Row(lines, done.restored ? "done" : "to do", "{}",
      verdict.state == DirectoryState::kValid ? "nothing"
      : done.restored                         ? "restored from the backup"
      : verdict.restore                       ? "restore from the backup"
                                              : "nothing was done: see the error message");
  if (!done.restore || !done.restore->plan) return lines;
  lines.emplace_back();
  const Command command = done.restored ? Command::kApply : Command::kPlan;
  for (auto& line : ToText(Answer(command, *done.restore))) lines.push_back(std::move(line));
  return lines;
}

}  // namespace rescue::report
