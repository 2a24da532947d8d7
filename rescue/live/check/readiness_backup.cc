#include "rescue/live/check/readiness_backup.h"

#include <ctime>
#include <ranges>

#include "rescue/etcd/inspect/lease_renewal.h"
#include "rescue/live/check/backup_lineage.h"
#include "rescue/live/local/this_node.h"

namespace rescue::check {
namespace {

constexpr std::int64_t kSecondsPerHour = 3600;
constexpr std::int64_t kSecondsPerDay = 24 * kSecondsPerHour;
// A nightly backup takes some time.
constexpr std::int64_t kMaxBackupAge = kSecondsPerDay + 3 * kSecondsPerHour;

// Returns the path of the full snapshot that a restore would use.
std::string RestorablePath(const session::OpenBackups& backups,
                           const report::BackupListing& listing) {
  return listing.survey ? listing.survey->chain->full.path : backups.path();
}

std::int64_t TimeOfRestorable(const session::OpenBackups& backups,
                              const report::BackupListing& listing, std::int64_t now) {
  // The names of etcd-backup-restore have exact times.
  const bool is_exact = listing.survey && (!listing.survey->chain->full.is_loose ||
                                           !listing.survey->chain->deltas.empty());
  const auto status = backups.files().Stat(RestorablePath(backups, listing));
  if (is_exact || listing.newest.by_file || !status) return listing.newest.at;
  return BackupTime(listing.newest.at, SecondsOf(status->modified), now);
}

// Returns whether two files look like the work of one backup job: they have the same extension, or
// their names differ only in digits.
bool IsNamedAlike(const std::string& path, const std::string& other_path) {
  const auto extension = [](const std::string& name) {
    return name.substr(std::min(name.rfind('.'), name.size()));
  };
  const std::string one = backup::WithoutDigits(LastName(path));
  const std::string other = backup::WithoutDigits(LastName(other_path));
  return one == other || (extension(one).size() > 1 && extension(one) == extension(other));
}

// Describes a backup that is newer than the restorable one, and unusable. Empty if there is none.
std::string FindNewerFailure(const session::OpenBackups& backups,
                             const report::BackupListing& listing) {
  if (!listing.survey) return {};
  const FileView& files = backups.files();
  const backup::StoreObject& full = listing.survey->chain->full;
  for (const backup::SurveyedObject& each : listing.survey->objects | std::views::reverse) {
    if (each.problem && each.problem->code != "backup-unfinished" &&
        each.object.name.kind == backup::ObjectKind::kFull &&
        each.object.name.created >= full.name.created) {
      return fmt::format(
          "{}, {}: {}", Printable(each.object.path),
          backup::IsUnread(*each.problem) ? "cannot be checked" : "is truncated or corrupt",
          each.problem->message);
    }
  }
  // A file that does not even start like a snapshot is not listed as a backup.
  const auto good = files.Stat(full.path);
  for (const backup::ForeignFile& file : listing.foreign) {
    if (!good || !IsNamedAlike(file.path, full.path)) continue;
    const auto status = files.Stat(file.path);
    if (!status || status->type != FileType::kRegular) continue;
    const std::pair made(backup::MomentOf(*status, file.path).at, status->modified);
    if (made < std::pair(backup::MomentOf(*good, full.path).at, good->modified)) continue;
    // Beside the objects of etcd-backup-restore, intact snapshots are not listed either.
    if (status->size > 0 && !full.is_loose) continue;
    if (backups.IsBeingWritten(file.path, status->size)) continue;
    return fmt::format("{}, is {}", Printable(file.path),
                       status->size == 0 ? "empty" : "truncated, or not a snapshot");
  }
  return {};
}

// A job whose snapshot fails may copy an old one under each day's name. Returns how far the backup's
// Kubernetes leases are behind the member's, or 0 if that is unknown. An idle cluster renews none.
std::int64_t LagOfData(const session::OpenBackups& backups, const report::BackupListing& listing,
                       const etcd::Findings& member) {
  if (member.last_renewed == 0 || (listing.survey && !listing.survey->chain->deltas.empty()))
    return 0;
  const auto file = backup::OpenFull(backups.files(), RestorablePath(backups, listing));
  const auto database = file ? bolt::Database::Open(**file) : Fail(file.error());
  const std::int64_t renewed = database ? etcd::LastRenewal(*database).value_or(0) : 0;
  return renewed == 0 ? 0 : member.last_renewed - renewed;
}

// `history` is what the backups have shown about the member.
Status CheckRestorable(const session::OpenBackups& backups, const report::BackupListing& listing,
                       const BackupHistory& history, const BackupCheck& check,
                       Readiness& readiness) {
  const Prose& save = check.save;
  const auto concern = [&](std::string text, Prose fix) {
    readiness.concerns.push_back({Topic::kBackup, std::move(text), std::move(fix)});
    return Status();
  };
  if (listing.newest.revision == 0) {
    if (!listing.obstacle) return concern("no restorable backup was found", save);
    const Error& obstacle = *listing.obstacle;
    if (backup::IsUnread(obstacle)) return Fail(obstacle);
    return concern(obstacle.message,
                   obstacle.code == "several-clusters" && !save.empty()
                       ? "give each cluster a directory of its own for its backups"
                       : save);
  }
  const std::int64_t now = std::time(nullptr);
  readiness.backup_revision = listing.newest.revision;
  readiness.backup_made = TimeOfRestorable(backups, listing, now);
  const std::int64_t lag = LagOfData(backups, listing, *check.observed.findings);
  const bool is_copied =
      lag > kSecondsPerHour &&
      (readiness.backup_made == 0 || now - lag < readiness.backup_made - kSecondsPerHour);
  if (is_copied) readiness.backup_made = now - lag;
  std::string reach = fmt::format("revision {}", fmt::group_digits(readiness.backup_revision));
  if (readiness.backup_revision <= readiness.revision)
    reach += fmt::format(" of {}", fmt::group_digits(readiness.revision));
  ASSIGN_OR_RETURN(const bool is_same_history, check.values.CompareBackups(backups, listing));
  if (!is_same_history && (!history.has_abandoned || history.has_stranger)) {
    return concern(
        "the newest backup is from another cluster, or from a history that was discarded by an "
        "earlier restore",
        save);
  }
  if (const std::string failure = FindNewerFailure(backups, listing); !failure.empty()) {
    return concern(
        fmt::format("the newest backup, {}. An older backup has data up to {}", failure, reach),
        save);
  }
  if (readiness.backup_made == 0) {
    readiness.notes.emplace_back(
        "the backup's age is unknown; put a date such as 2026-11-21 into its name");
  } else if (const std::int64_t age = now - readiness.backup_made; age > kMaxBackupAge) {
    const bool is_days = age >= 2 * kSecondsPerDay;
    return concern(
        fmt::format("{}the newest backup is {} {} old ({}), so newer writes would be lost "
                    "if the disks failed",
                    is_copied ? "by its Kubernetes leases, the data in " : "",
                    age / (is_days ? kSecondsPerDay : kSecondsPerHour), is_days ? "days" : "hours",
                    reach),
        save);
  }
  if (listing.obstacle) return Fail(*listing.obstacle);
  readiness.fine.push_back("backup up to " + reach);
  return {};
}

Status CheckPlace(const session::BackupOptions& options, const BackupCheck& check,
                  Readiness& readiness) {
  ASSIGN_OR_RETURN(auto backups, session::OpenBackups::Open(options, live::ThisNode()));
  backups.HideMember(check.target);
  ASSIGN_OR_RETURN(const auto listing, session::ListBackups(backups, /*read=*/true));
  const BackupHistory history =
      CheckLineage(check.target, check.observed, options, backups, listing, readiness);
  // Any other advice about the backups would make them take the place of the one that matters.
  if (history.is_member_suspect) return backups.Close();
  if (!history.newest_own.empty()) {
    RETURN_IF_ERROR(backups.Close());
    readiness.notes.push_back(
        fmt::format("{} has backups of several histories, so a restore must name its file",
                    Printable(options.from, 400)));
    session::BackupOptions own = options;
    own.from = history.newest_own;
    return CheckPlace(own, check, readiness);
  }
  RETURN_IF_ERROR(CheckRestorable(backups, listing, history, check, readiness));
  return backups.Close();
}

}  // namespace

std::int64_t BackupTime(std::int64_t named, std::int64_t modified, std::int64_t now) {
  // Time zones range from 14 hours ahead of UTC to 12 hours behind it.
  const std::int64_t last = named + (named % kSecondsPerDay == 0 ? kSecondsPerDay : 0);
  const std::int64_t first = named - 14 * kSecondsPerHour;
  // A date in the future cannot be that of the backup.
  if (first > now || (modified >= first && modified <= last + 12 * kSecondsPerHour))
    return modified;
  return std::min(last, std::max(named, now));
}

void CheckBackup(const session::BackupOptions& options, const BackupCheck& check,
                 Readiness& readiness) {
  const Status checked = CheckPlace(options, check, readiness);
  if (!checked && checked.error().code == "backup-unfinished") {
    readiness.notes.push_back(checked.error().message + ", so it was not checked");
  } else if (!checked) {
    readiness.concerns.push_back({Topic::kBackup, checked.error().message, checked.error().hint});
  }
}

}  // namespace rescue::check
