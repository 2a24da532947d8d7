#include "rescue/live/initialize/initialize.h"

#include <filesystem>

#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/live/local/this_node.h"

namespace rescue::unattended {
namespace {

namespace fs = std::filesystem;
using session::BackupOptions;
using session::Command;
using session::OpenBackups;
using session::Stage;

// etcdbrctl keeps it beside the data directory, with the pod's namespace in it.
constexpr std::string_view kOwnerFile = "safe_guard";
constexpr std::uint64_t kLargestOwner = 4096;

DirectoryVerdict Verdict(DirectoryState state, std::string reason) {
  DirectoryVerdict verdict;
  verdict.state = state;
  verdict.reason = std::move(reason);
  verdict.restore = state == DirectoryState::kMissing || state == DirectoryState::kBadStructure ||
                    state == DirectoryState::kCorrupt || state == DirectoryState::kBackendCorrupt ||
                    state == DirectoryState::kBehindBackup;
  return verdict;
}

// The last revision that the backups reach; reads all of them only for a full validation.
Result<backup::Moment> AskBackups(const BackupOptions& options, Validation validation,
                                  Observer& observer) {
  if (options.from.empty()) return backup::Moment();
  ASSIGN_OR_RETURN(auto backups, OpenBackups::Open(options, live::ThisNode()));
  ASSIGN_OR_RETURN(auto listing, ListBackups(backups, validation == Validation::kFull,
                                             [&](std::uint64_t done, std::uint64_t total) {
                                               observer.Progress(Stage::kLook, done, total);
                                             }));
  RETURN_IF_ERROR(backups.Close());
  if (listing.obstacle && IsReadError(*listing.obstacle)) return Fail(*listing.obstacle);
  // What is restored up to there would count as behind for ever.
  std::uint64_t& revision = listing.newest.revision;
  revision = std::min(revision, options.content.to_revision.value_or(revision));
  return listing.newest;
}

DirectoryVerdict JudgeFindings(const etcd::Findings& findings, Validation validation,
                               std::uint64_t backup_revision) {
  if (findings.backend_error) {
    const bool missing = findings.backend_error->code == "backend-missing";
    return Verdict(missing ? DirectoryState::kCorrupt : DirectoryState::kBackendCorrupt,
                   findings.backend_error->message);
  }
  if (findings.recovery.method != etcd::Recovery::Method::kNone) {
    return Verdict(DirectoryState::kCorrupt, "database: " + findings.recovery.cause);
  }
  const report::SurvivorRevisions survivor = report::RevisionsOf(findings);
  if (survivor.backend + survivor.log_only < backup_revision) {
    return Verdict(
        DirectoryState::kBehindBackup,
        fmt::format("the database is at revision {} (at most {} after the WAL is replayed), but "
                    "the backup is at revision {}",
                    survivor.backend, survivor.backend + survivor.log_only, backup_revision));
  }
  if (validation == Validation::kFull) {
    if (findings.log_error) return Verdict(DirectoryState::kCorrupt, findings.log_error->message);
    // etcd passes over damaged .snap files as long as one is left.
    if (findings.snaps.empty() && !findings.unreadable_snaps.empty()) {
      return Verdict(DirectoryState::kCorrupt, "none of the .snap files can be read");
    }
    if (findings.check && !findings.check->clean()) {
      return Verdict(
          DirectoryState::kCorrupt,
          fmt::format("the database has {}",
                      Plural(findings.check->problem_count, "# corrupt page", "# corrupt pages")));
    }
  }
  if (survivor.backend < backup_revision) {
    return Verdict(
        DirectoryState::kValid,
        "the database is behind the backup, but may catch up when etcd starts and replays the WAL");
  }
  return Verdict(DirectoryState::kValid, "");
}

// Nothing when the volume is the right one, or nobody asked.
std::optional<DirectoryVerdict> AskOwner(const std::string& data_directory,
                                         const std::string& owner) {
  if (owner.empty() || data_directory.empty()) return std::nullopt;
  const fs::path parent = fs::absolute(data_directory).lexically_normal().parent_path();
  const auto read = [&]() -> Result<Bytes> {
    ASSIGN_OR_RETURN(const auto files, RealFileSystem::OpenRoot(parent.string()));
    return ReadWhole(WatchedView(*files), kOwnerFile, kLargestOwner);
  };
  const auto content = read();
  if (!content) {
    // Perhaps not even the volume is there: then the directory is missing.
    if (IsNotFound(content.error())) return std::nullopt;
    return Verdict(
        IsReadError(content.error()) ? DirectoryState::kUnknown : DirectoryState::kWrongVolume,
        content.error().message);
  }
  if (AsText(*content) == owner) return std::nullopt;
  return Verdict(DirectoryState::kWrongVolume,
                 fmt::format("{} belongs to {}, not to {}", (parent / kOwnerFile).string(),
                             Printable(*content), Printable(owner)));
}

// Some failures of opening are answers.
std::optional<DirectoryState> StateOf(const Error& error) {
  if (error.code == "in-use") return DirectoryState::kInUse;
  if (error.code == "no-data-directory") return DirectoryState::kBadStructure;
  if (IsReadError(error)) return DirectoryState::kUnknown;
  return std::nullopt;
}

// Fails only when it cannot even be asked (usage, unlocking, the backups, an unfinished journal).
Result<DirectoryVerdict> Validate(const Request& request, const InitializeRequest& wanted,
                                  Observer& observer, Outcome& outcome) {
  if (auto wrong = AskOwner(request.disk ? "" : request.data_directory, wanted.owner))
    return *std::move(wrong);
  ASSIGN_OR_RETURN(const backup::Moment backup,
                   AskBackups(request.change.backup, wanted.validation, observer));
  std::optional<DirectoryVerdict> verdict;
  std::error_code error;
  if (!request.disk && !fs::exists(request.data_directory, error) && !error) {
    verdict =
        Verdict(DirectoryState::kMissing, fmt::format("{} does not exist", request.data_directory));
  } else {
    Request look = request;
    look.command = Command::kReadOnlyTask;
    look.change.backup = {};
    look.look = [&](const datadir::Target& target) -> Result<std::string> {
      // Half of it may be the one that was restored.
      RETURN_IF_ERROR(RefuseUnfinished(target));
      ASSIGN_OR_RETURN(verdict,
                       JudgeDirectory(*target.data, wanted.validation, backup.revision, observer));
      return std::string(report::Describe(verdict->state));
    };
    if (Status looked = Run(look, observer, outcome); !looked) {
      const auto state = StateOf(looked.error());
      if (!state) return Fail(std::move(looked).error());
      verdict = Verdict(*state, looked.error().message);
    }
  }
  verdict->backup = backup;
  return *std::move(verdict);
}

std::string Found(const DirectoryVerdict& verdict) {
  return fmt::format("the data directory failed validation: {} ({}): {}",
                     report::Describe(verdict.state), EtcdbrctlName(verdict.state), verdict.reason);
}

// Nothing for a directory that is to be left or to be restored.
Status RefuseState(const DirectoryVerdict& verdict) {
  constexpr std::tuple<DirectoryState, std::string_view, std::string_view> kRefused[] = {
      {DirectoryState::kWrongVolume, "wrong-volume",
       "attach the volume that belongs to this etcd; nothing was changed"},
      {DirectoryState::kInUse, "in-use", "stop etcd first"},
      {DirectoryState::kUnknown, "initialize-unknown",
       "check the kernel log, because the disk may be failing; nothing was changed"}};
  for (const auto& [state, code, next] : kRefused) {
    if (state == verdict.state) return Fail(ErrorKind::kRefused, code, Found(verdict), next);
  }
  return {};
}

// The restore looks there for a path without a disk, and validation does not.
Status RefuseVolume(const Request& request) {
  if (!request.disk || request.change.backup.from.empty() ||
      !std::holds_alternative<session::PathHere>(
          session::ParseBackupPlace(request.change.backup.from))) {
    return {};
  }
  return Fail(
      ErrorKind::kUsage, "backup-on-volume",
      fmt::format("cannot initialize a disk from {}: the path does not specify which disk holds "
                  "the backups",
                  request.change.backup.from),
      "specify the disk that holds the backups (LABEL=NAME:/PATH), or restore with apply --from");
}

}  // namespace

Result<DirectoryVerdict> JudgeDirectory(const FileView& files, Validation validation,
                                        std::uint64_t backup_revision, Observer& observer) {
  return ReadAll(files, [&](const FileView& data) -> Result<DirectoryVerdict> {
    for (const std::string_view folder :
         {std::string_view("member"), etcd::kSnapDirectory, etcd::kLogDirectory}) {
      const auto status = data.Stat(folder);
      if (!status && !IsNotFound(status.error())) return Fail(status.error());
      if (!status || status->type != FileType::kDirectory) {
        return Verdict(DirectoryState::kBadStructure,
                       fmt::format("{} is missing or is not a directory", folder));
      }
    }
    etcd::InspectOptions options;
    options.check_backend = validation == Validation::kFull;
    options.progress = [&](std::uint64_t done, std::uint64_t total) {
      observer.Progress(Stage::kLook, done, total);
    };
    ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(data, options));
    if (const Error* unknown = findings.Unknown()) return Fail(*unknown);
    auto verdict = JudgeFindings(findings, validation, backup_revision);
    if (findings.backend) verdict.survivor = report::RevisionsOf(findings);
    return verdict;
  });
}

Status Initialize(const Request& request, const InitializeRequest& wanted, Observer& observer,
                  Initialized& done) {
  RETURN_IF_ERROR(RefuseVolume(request));
  // 1. Look. The secret of a disk is asked for once.
  disk::UnlockCache unlocked;
  Request place = request;
  if (place.disk) place.disk->unlocked = &unlocked;
  ASSIGN_OR_RETURN(done.found, Validate(place, wanted, observer, done.validation));
  RETURN_IF_ERROR(RefuseState(done.found));
  // 2. Most starts end here.
  if (!done.found.restore) return {};
  if (request.change.backup.from.empty() || done.found.backup.revision == 0) {
    return Fail(ErrorKind::kDataDamaged, "initialize-restore", Found(done.found),
                "no backup was found: specify one with --from, or run plan to see what can be "
                "recovered without a backup");
  }
  // 3. Restore, or say what that would do.
  place.command = wanted.may_restore ? Command::kApply : Command::kPlan;
  // A higher revision only raises the question. The keys decide whether the member is replaced.
  place.change.same_past = done.found.state == DirectoryState::kBehindBackup;
  place.change.options.strategy = etcd::Strategy::kRestore;
  if (Status ran = Run(place, observer, done.restore.emplace()); !ran) {
    if (ran.error().code == "another-past") {
      done.found.restore = false;
      done.found.reason += "; the member is not just behind, so it is not replaced";
    }
    return ran;
  }
  done.restored = wanted.may_restore;
  if (done.restored) return {};
  return Fail(
      ErrorKind::kDataDamaged, "initialize-restore", Found(done.found),
      fmt::format(
          "run the same command with --yes to restore revision {} from {}; nothing was changed",
          done.found.backup.revision, request.change.backup.from));
}

}  // namespace rescue::unattended
