#include "rescue/etcd/backup/data_copy.h"

#include <sys/file.h>

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/backup/snapshot_file.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/etcd/plan/wal_tail.h"

namespace rescue::backup {
namespace {

constexpr std::string_view kMemberName = "member";

class MemberView final : public FileView {
 public:
  MemberView(SharedDirectory member, SharedDirectory wal)
      : member_(std::move(member)), wal_(std::move(wal)) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    const auto [files, real] = Resolve(path);
    return files->Open(real);
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    const auto [files, real] = Resolve(path);
    auto status = files->Stat(real);
    // It may be the top of an archive, which is a file.
    if (status && path == kMemberName) status->type = FileType::kDirectory;
    return status;
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    if (path.empty()) return std::vector{DirectoryEntry{"member", FileType::kDirectory}};
    const auto [files, real] = Resolve(path);
    return files->List(real);
  }

 private:
  SharedDirectory Resolve(std::string_view path) const {
    const auto is_below = [&](std::string_view top) {
      return fmt::format("{}/", path).starts_with(fmt::format("{}/", top));
    };
    const bool is_wal = is_below(etcd::kLogDirectory);
    const std::string_view top = is_wal ? etcd::kLogDirectory : kMemberName;
    if (is_below(top)) path.remove_prefix(std::min(path.size(), top.size() + 1));
    const SharedDirectory& directory = is_wal ? wal_ : member_;
    return {directory.files, JoinPath(directory.path, path)};
  }

  SharedDirectory member_;
  SharedDirectory wal_;
};

bool HasSegments(const FileView& files, const std::string& directory) {
  const auto status = files.Stat(directory);
  if (!status || status->type != FileType::kDirectory) return false;
  return std::ranges::any_of(
      files.List(directory).value_or(std::vector<DirectoryEntry>()),
      [](const auto& it) { return raftlog::ParseSegmentName(it.name).has_value(); });
}

// A WAL from --wal-dir is saved beside member/, or beside the data directory. The inspection shows
// whether it belongs to the database.
std::string FindWal(const FileView& files, const std::string& member) {
  std::string own = JoinPath(member, "wal");
  if (HasSegments(files, own)) return own;
  std::set<std::string> found;
  for (const std::string& above : {ParentPath(member), ParentPath(ParentPath(member))}) {
    for (const auto& entry : files.List(above).value_or(std::vector<DirectoryEntry>())) {
      const std::string path = JoinPath(above, entry.name);
      if (HasSegments(files, path)) found.insert(path);
    }
  }
  if (found.size() == 1) return *found.begin();
  // A link would lead to the WAL of the member that was copied, and not to a copy of it.
  const auto status = files.Stat(own);
  return status && status->type == FileType::kSymlink ? own + ".missing" : own;
}

Status CheckDatabaseFile(const FileView& data) {
  const auto file = data.Open(etcd::kBackendPath);
  if (!file) return {};
  if (::flock((*file)->descriptor(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
    return Fail(ErrorKind::kRefused, "in-use", "a running etcd is using this data directory",
                "stop that etcd, or save a snapshot of it and use that instead");
  }
  (void)::flock((*file)->descriptor(), LOCK_UN);
  // The operator may have put a snapshot in the place of the database.
  if (!etcd::HasSnapshotTrailer((*file)->size())) return {};
  ASSIGN_OR_RETURN(const SnapshotFile judged, JudgeSnapshot(**file));
  return Accept(judged, {}, etcd::kBackendPath);
}

Status AddRepair(const edit::EditList& edits, DataCopy& copy) {
  if (edits.empty()) return {};
  ASSIGN_OR_RETURN(auto repaired, edit::MakeOverlay(copy.data(), edits));
  copy.views.push_back(std::move(repaired));
  return {};
}

// A WAL that begins with the cluster has every write that a lost database had.
Status RebuildFromWal(std::string_view keys_read_first, DataCopy& copy) {
  const etcd::Findings& findings = copy.findings;
  const bool is_complete = findings.backend && !findings.backend_error &&
                           findings.recovery.is_lossless() && findings.ChangedRevisions() == 0;
  if (is_complete || !findings.log) return {};
  etcd::PlanOptions options;
  options.strategy = etcd::Strategy::kRebuild;
  options.accept_cut_tail = true;
  options.bump_revision = 0;
  options.keys_read_first = keys_read_first;
  const auto plan = etcd::MakePlan(copy.data(), findings, options);
  if (!plan) return IsReadError(plan.error()) ? Fail(plan.error()) : Status();
  RETURN_IF_ERROR(AddRepair(plan->edits, copy));
  ASSIGN_OR_RETURN(copy.findings, etcd::Inspect(copy.data(), {.progress = {}, .recover = false}));
  return {};
}

}  // namespace

std::unique_ptr<FileView> ViewAsDataDirectory(SharedDirectory member, SharedDirectory wal) {
  return std::make_unique<MemberView>(std::move(member), std::move(wal));
}

bool IsMemberDirectory(const FileView& files, const std::string& path,
                       std::span<const DirectoryEntry> entries) {
  const auto has = [&](std::string_view name) {
    return compat::Contains(entries, DirectoryEntry{std::string(name), FileType::kDirectory});
  };
  return (has("snap") && files.Stat(JoinPath(path, "snap/db"))) ||
         (has("wal") && (has("snap") || LastName(path) == kMemberName) &&
          HasSegments(files, JoinPath(path, "wal")));
}

Result<std::shared_ptr<const DataCopy>> OpenDataCopy(const FileView& files, const std::string& path,
                                                     std::string_view keys_read_first) {
  auto copy = std::make_shared<DataCopy>();
  const std::shared_ptr<const FileView> borrowed(&files, [](const auto*) {});
  copy->views.push_back(ViewAsDataDirectory({borrowed, path}, {borrowed, FindWal(files, path)}));
  RETURN_IF_ERROR(CheckDatabaseFile(copy->data()));
  etcd::Findings& findings = copy->findings;
  ASSIGN_OR_RETURN(findings, etcd::Inspect(copy->data()));
  RETURN_IF_ERROR(RebuildFromWal(keys_read_first, *copy));

  edit::EditList repair = std::exchange(findings.amends, {});
  if (const std::string database(etcd::kBackendPath); findings.received_index) {
    if (copy->data().Stat(database)) repair.emplace_back(edit::Rename{database, database + ".old"});
    repair.emplace_back(edit::Rename{std::exchange(findings.backend_path, database), database});
  }
  RETURN_IF_ERROR(AddRepair(repair, *copy));
  // Records that differ from the WAL are a loss, and no obstacle.
  const auto replay = std::exchange(findings.full_replay, {});
  const Status usable = etcd::VerifyBackend(findings);
  findings.full_replay = replay;
  if (!usable) {
    return Fail(ErrorKind::kDataDamaged, "snapshot-damaged",
                "the copy cannot be repaired: " + usable.error().message, "use another backup");
  }

  const etcd::CarriedTail tail = etcd::FindTail(findings, {});
  if (tail.entries > 0 && findings.tail.may_write > 0) {
    copy->keys = {etcd::ReadKeysAndHash(copy->data(), findings, {.through = tail.through}).keys,
                  tail.through};
  }
  copy->revision = copy->keys.index ? copy->keys.index->revision : findings.backend->revision();
  if (!findings.recovery.is_lossless() || findings.ChangedRevisions() > 0) {
    copy->damage = findings.recovery.cause.empty() ? "its database and its WAL differ"
                                                   : findings.recovery.cause;
  }
  return copy;
}

}  // namespace rescue::backup
