#include "rescue/programs/toolbox/look.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/common/base/json.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/backup/save.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/live/local/directories.h"
#include "rescue/programs/toolbox/print_keys.h"
#include "rescue/repair/backups/open_file.h"
#include "rescue/repair/datadir/changing_files.h"
#include "rescue/repair/observe/member_data.h"
#include "rescue/repair/report/disk.h"

namespace rescue::cli {
namespace {

Status RefuseTornDatabase(const etcd::Findings& findings) {
  const std::string damage = backup::DescribeTornDatabase(findings);
  if (damage.empty()) return {};
  return Fail(
      ErrorKind::kDataDamaged, "backend-damaged",
      fmt::format("{}; any keys shown are those of the damaged file, not the recovered state",
                  damage),
      "run plan to see what a recovery keeps; after apply, list the keys again");
}

}  // namespace

Status Looking::Into(PlaceWords words, Look look) {
  words.request.change.source = {};  // of `backups`; nothing is restored here
  NameTheOnly(words);
  ASSIGN_OR_RETURN(auto request, MakeRequest(words));
  request.command = session::Command::kReadOnlyTask;
  request.look = std::move(look);
  return session::Run(request, observer, outcomes.front());
}

Status Looking::Beside(PlaceWords words, Look look) {
  if (!words.disks.empty()) return Into(std::move(words), std::move(look));
  NameTheOnly(words);
  ASSIGN_OR_RETURN(const auto request, MakeRequest(words));
  ASSIGN_OR_RETURN(const auto target,
                   live::OpenDirectory(request.data_directory, request.journal_directory,
                                       request.log_directory));
  // A starting etcd truncates its WAL and extends it again, which makes a concurrent read fail.
  Result<std::string> read;
  (void)datadir::ReadConsistently(target, [&] {
    read = look(target);
    return read || !IsReadError(read.error());
  });
  RETURN_IF_ERROR(read);
  return {};
}

Result<etcd::Findings> Looking::InspectQuickly(PlaceWords words) {
  etcd::Findings findings;
  RETURN_IF_ERROR(
      Beside(std::move(words), [&](const datadir::Target& target) -> Result<std::string> {
        ASSIGN_OR_RETURN(findings,
                         observe::InspectUntilSettled(target, /*check_database=*/false).findings);
        return fmt::format("the database is at revision {}", report::RevisionsOf(findings).backend);
      }));
  return findings;
}

session::BackupProgress Looking::Progress() const {
  return std::bind_front(&session::Observer::Progress, &observer, session::Stage::kLook);
}

int ShowFound(const PlaceWords& words, const char* name, bool has_written,
              const std::function<Status(Looking&, Found&)>& look) {
  Console talk(words.json ? -1 : STDERR_FILENO);
  StageLines lines(talk, /*brief=*/!words.verbose, !words.progress.empty());
  Found found;
  Looking looking{lines};
  const Status status = look(looking, found);
  // What was found may only follow from what could not be read.
  if (!status && IsReadError(status.error()) && !found.says_what_failed) found = {};
  const bool is_silent = !status && found.explains_failure && !words.json;
  const int code = Finish(is_silent ? Status() : status, has_written, [&](Console& out) {
    if (!words.json && found.keys) PrintKeys(*found.keys, out);
    if (!words.json) return out.Lines(found.lines);
    // The frame is that of every other command (report/report.h).
    nlohmann::json document = report::FrameJson(name, status);
    for (const auto& outcome : looking.outcomes) {
      if (outcome.disk) document["disks"].push_back(report::ToJson(outcome.disk->found));
    }
    if (!found.document.empty()) document[name] = found.document;
    if (found.keys) return PrintKeysInDocument(*found.keys, document, out);
    out.Document(JsonText(document));
  });
  return is_silent ? static_cast<int>(status.error().kind) : code;
}

int LookAtBackend(const PlaceWords& words, const char* name,
                  const std::function<Status(const ReadableFile&, Found&)>& look,
                  BackendReading reading) {
  return ShowFound(words, name, /*has_written=*/false, [&](Looking& looking, Found& found) {
    const auto at_file = [&](const ReadableFile& file) { return look(file, found); };
    if (!OnlyFile(words).empty()) return session::LookAtFile(OnlyFile(words), at_file);
    const auto read = [&](const datadir::Target& target) -> Result<std::string> {
      const bool checks = reading == BackendReading::kChecked;
      ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(*target.data, {checks, {}}));
      if (findings.backend_error) return Fail(*findings.backend_error);
      return ReadAll(*target.data, [&](const FileView& data) -> Result<std::string> {
        ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
        const Status looked = at_file(*file);
        if (checks) RETURN_IF_ERROR(RefuseTornDatabase(findings));
        RETURN_IF_ERROR(looked);
        if (checks && etcd::LogIsForeign(findings)) {
          report::Row(
              found.lines, "warning",
              "the database does not match the WAL, and is shown as it is; run plan for details");
        }
        if (findings.log) {
          const etcd::LogTail& tail = findings.tail;
          found.document["log_only"] = {{"entries", tail.entries}, {"may_write", tail.may_write}};
          std::ranges::move(report::ToText(tail), std::back_inserter(found.lines));
        }
        return fmt::format("{}: {} read", findings.backend_path, FormatSize(file->size()));
      });
    };
    if (reading != BackendReading::kWhileRunning) return looking.Into(words, read);
    return looking.Beside(words, [&](const datadir::Target& target) -> Result<std::string> {
      Result<std::string> done;
      if (datadir::ReadConsistently(target, [&] { return (done = read(target)).has_value(); })) {
        return done;
      }
      return datadir::WritesTooMuch(target);
    });
  });
}

std::string OnlyFile(const PlaceWords& words) {
  std::error_code error;
  const bool is_file = words.directories.size() == 1 && words.disks.empty() &&
                       std::filesystem::is_regular_file(words.directories.front(), error);
  return is_file ? words.directories.front() : "";
}

void AddRevision(CLI::App& command, std::uint64_t& revision, const char* help) {
  Group(command, "Selection");
  command.add_option("--rev", revision, help)->check(CLI::NonNegativeNumber)->type_name("REVISION");
}

}  // namespace rescue::cli
