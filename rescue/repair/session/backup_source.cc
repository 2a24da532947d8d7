#include "rescue/repair/session/backup_source.h"

#include <filesystem>

#include "rescue/etcd/backup/archive.h"
#include "rescue/etcd/backup/survey.h"

namespace rescue::session {
namespace {

etcd::Supplement SupplementOf(const backup::Source& source, const std::string& path) {
  const auto open = [&source, path]() -> Result<std::unique_ptr<ReadableFile>> {
    ASSIGN_OR_RETURN(auto file, backup::OpenFull(*source.beside, path));
    ASSIGN_OR_RETURN(const auto judged,
                     backup::JudgeSnapshot(*file, {.progress = TrackBackupReading()}));
    RETURN_IF_ERROR(backup::AcceptBase(source, judged));
    return file;
  };
  const std::int64_t made = backup::TimeIn(path);
  std::string name = made > 0 ? FormatTime(made, "the backup of %-d %B") : "the backup " + path;
  if (path == "db" || path.ends_with("snap/db")) name = source.label;
  return {source.label + "/" + path, Printable(name, 200), open};
}

Result<etcd::Findings> InspectWithSource(const Request& request, const datadir::Target& target,
                                         etcd::InspectOptions options) {
  const BackupOptions& named = request.change.backup;
  ASSIGN_OR_RETURN(const BackupLocation from, LocateBackup(request, target));
  const bool is_member = named.open_member != nullptr || from.IsMemberDirectory();
  std::string path = from.path;
  if (is_member) {
    ASSIGN_OR_RETURN(const bool is_below, Exists(*from.files, JoinPath(path, "member")));
    path = JoinPath(path, is_below ? etcd::kBackendPath : "snap/db");
  }
  // The member's own file would confirm each of its values.
  if (from.local != nullptr)
    RETURN_IF_ERROR(datadir::RefuseInside(target.places, *from.local, path, named.from));
  if (is_member) {
    // That database may be corrupt in other places, so it is not verified first.
    options.supplement = {named.from, Printable(named.from, 200),
                          [&] { return from.files->Open(path); }};
    return etcd::Inspect(*target.data, options);
  }
  ASSIGN_OR_RETURN(const auto source,
                   backup::OpenSource(*from.files, path, named.from, named.content));
  return InspectWithBackup(*target.data, std::move(options), source);
}

}  // namespace

bool BackupLocation::IsMemberDirectory() const {
  const auto status = files->Stat(path);
  if (!status || status->type != FileType::kDirectory) return false;
  const Status refused = backup::RefuseDataDirectory(*files, path, path);
  return !refused && refused.error().code == "data-directory";
}

Result<BackupLocation> LocateBackup(const Request& request, const datadir::Target& target) {
  const BackupOptions& options = request.change.backup;
  if (const datadir::Target* const member = options.open_member) {
    return BackupLocation{member->data.get(), member->places.directory, ""};
  }
  const BackupPlace place = ParseBackupPlace(options.from);
  const auto* const named = std::get_if<PathHere>(&place);
  if (target.volume != nullptr && named != nullptr) {
    std::string path =
        std::filesystem::path(named->path).lexically_normal().relative_path().string();
    if (path == ".") path.clear();
    // If the disk is attached to another machine, the path may be one of that machine.
    std::error_code error;
    ASSIGN_OR_RETURN(const bool found, Exists(*target.volume, path));
    if (found || !std::filesystem::exists(named->path, error)) {
      return BackupLocation{target.volume, target.volume, std::move(path), /*is_on_volume=*/true};
    }
  }
  ASSIGN_OR_RETURN(auto open, OpenBackups::Open(options, request.live));
  BackupLocation location{&open.files(), open.local(), open.path()};
  location.elsewhere = std::make_unique<OpenBackups>(std::move(open));
  return location;
}

Result<etcd::Findings> InspectWithBackup(const FileView& data, etcd::InspectOptions options,
                                         const backup::Source& source) {
  const auto inspect = [&](const std::string& path) {
    options.supplement = SupplementOf(source, path);
    return etcd::Inspect(data, options);
  };
  const auto has_supplied = [](const Result<etcd::Findings>& it) {
    return it && it->recovery.supplement && !it->recovery.supplement->taken.empty();
  };
  Result<etcd::Findings> newest = inspect(source.base_path);
  const bool is_unknown = !newest && IsReadError(newest.error());
  if (!source.store || is_unknown || has_supplied(newest)) return newest;
  for (const backup::StoreObject& older :
       backup::ChooseOlderSnapshots(*source.store, source.base_path)) {
    if (auto findings = inspect(older.path); has_supplied(findings)) return findings;
  }
  return newest;
}

Result<etcd::Findings> InspectAndMerge(const Request& request, const datadir::Target& target,
                                       etcd::InspectOptions options) {
  const BackupOptions& named = request.change.backup;
  if (!named.merge || !NeedsPlan(request.command)) return etcd::Inspect(*target.data, options);
  ASSIGN_OR_RETURN(etcd::Findings findings, InspectWithSource(request, target, std::move(options)));
  const auto& use = findings.recovery.supplement;
  if (!use || use->proven_until > 0 || findings.recovery.is_lossless()) return findings;
  return Fail(ErrorKind::kRefused, "another-past",
              fmt::format("cannot merge {}: no record proves that it has this member's history",
                          named.from),
              Offer("use another backup[, or omit <--from> and <--merge> to repair this member "
                    "without one]"));
}

}  // namespace rescue::session
