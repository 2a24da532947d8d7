#include "rescue/etcd/plan/compaction.h"

#include <ranges>

#include "rescue/common/base/watched_view.h"
#include "rescue/common/edit/executor.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/mvcc/compacted_copy.h"
#include "rescue/etcd/mvcc/usage.h"
#include "rescue/etcd/plan/plan_steps.h"

namespace rescue::etcd {
namespace {

// An empty file that tells the two directories apart while they change places.
constexpr std::string_view kCompactionMarker = "compacted";
constexpr std::string_view kDatabaseName = "db";
constexpr std::uint64_t kMaxSnapBytes = 256 * kMiB;

edit::EditList WithPath(edit::EditList edits, std::string_view path) {
  for (edit::Edit& edit : edits) {
    if (auto* const write = std::get_if<edit::WriteRange>(&edit)) write->path = path;
    if (auto* const truncate = std::get_if<edit::Truncate>(&edit)) truncate->path = path;
  }
  return edits;
}

// A directory with one file, whatever is around that file in its own view.
class DatabaseAlone final : public FileView {
 public:
  explicit DatabaseAlone(const EditedDatabase& database) : database_(database) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view /*path*/) const override {
    return database_.files.Open(database_.path);
  }
  Result<FileStatus> Stat(std::string_view path) const override {
    FileStatus status;
    status.type = path.empty() ? FileType::kDirectory : FileType::kRegular;
    if (path.empty()) return status;
    ASSIGN_OR_RETURN(const auto file, Open(path));
    status.size = file->size();
    return status;
  }
  Result<std::vector<DirectoryEntry>> List(std::string_view /*path*/) const override {
    return std::vector<DirectoryEntry>{{std::string(kDatabaseName), FileType::kRegular}};
  }

 private:
  const EditedDatabase& database_;
};

class CompactionBuilder final : public edit::Builder {
 public:
  CompactionBuilder(std::string source, edit::EditList edits, Attributes attributes,
                    std::shared_ptr<const LiveRecords> live)
      : source_(std::move(source)),
        edits_(std::move(edits)),
        attributes_(std::move(attributes)),
        live_(std::move(live)) {}

  Status Build(FileSystem& data, const edit::BuildDirectory& edit) override {
    const std::string path = JoinPath(edit.path, kDatabaseName);
    RETURN_IF_ERROR(data.CreateFile(path, attributes_));
    return ReadAll(data, [&](const FileView& files) -> Status {
      ASSIGN_OR_RETURN(const auto file, (EditedDatabase{files, source_, edits_}.Open()));
      ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
      return WriteCompactedDatabase(database, *live_, data, path);
    });
  }

 private:
  std::string source_;
  edit::EditList edits_;
  Attributes attributes_;
  std::shared_ptr<const LiveRecords> live_;
};

// `changes` lead from the file on disk to the database that is copied.
Result<DatabaseEdits> PlanExchange(const FileView& data, const Findings& findings,
                                   const edit::EditList& changes, Plan& plan) {
  CompactionSummary& summary = *plan.database.compaction;
  ASSIGN_OR_RETURN(const std::string name, FreeName(data, {"member"}, kBeforeCompaction));
  summary.old_files = JoinPath("member", name);
  if (name != kBeforeCompaction) {
    plan.warnings.push_back(fmt::format(
        "member/{} is left from an earlier compaction: remove it if you no longer need it",
        kBeforeCompaction));
  }
  const std::string fresh = JoinPath(summary.old_files, "new");
  const std::string old = JoinPath(summary.old_files, "snap");
  ASSIGN_OR_RETURN(const std::string marker, FreeName(data, {kSnapDirectory}, kCompactionMarker));
  ASSIGN_OR_RETURN(const FileStatus directory, data.Stat(kSnapDirectory));
  ASSIGN_OR_RETURN(const FileStatus file, data.Stat(findings.backend_path));
  if (file.type != FileType::kRegular) {
    return Fail(ErrorKind::kRefused, "link-unsupported",
                fmt::format("cannot compact {}: it is a symbolic link", findings.backend_path),
                "replace the link with the file that it points to, then run this command again");
  }
  std::string recipe =
      fmt::format("{} of the {} records of {} at transaction {}, after edits {}",
                  summary.live->kept.size(), summary.live->records, findings.backend_path,
                  findings.backend->meta.transaction_id, edit::Fingerprint(changes));
  DatabaseEdits edits;
  edits.new_directory = fresh;
  edits.prepare = {
      edit::MakeDirectory{summary.old_files, directory.attributes},
      edit::BuildDirectory{fresh, std::move(recipe), summary.size_after, directory.attributes},
      edit::CreateFile{JoinPath(fresh, marker), {}, file.attributes}};
  edits.commit = {edit::Exchange{std::string(kSnapDirectory), fresh, marker},
                  edit::Rename{fresh, old}, edit::Remove{JoinPath(kSnapDirectory, marker)}};
  plan.builder = std::make_shared<CompactionBuilder>(findings.backend_path, changes,
                                                     file.attributes, summary.live);
  // The rehearsal inspects the database that is copied: it has the same state, and its history.
  plan.stand_ins = WithPath(changes, kBackendPath);
  plan.stand_ins.insert(
      plan.stand_ins.begin(),
      edit::Rename{JoinPath(old, LastName(findings.backend_path)), std::string(kBackendPath)});
  plan.facts.kept.old_files = summary.old_files;
  return edits;
}

}  // namespace

Result<CompactionTail> BeginCompaction(const FileView& data, const Findings& findings,
                                       const PlanOptions& options, std::uint64_t through,
                                       Plan& plan) {
  if (!options.compact && !options.clear_alarms) return CompactionTail();
  ASSIGN_OR_RETURN(CompactionTail tail, ExamineTail(data, findings, through,
                                                    {.compacts = options.compact,
                                                     .clears_corrupt = options.clear_alarms}));
  if (options.compact) {
    CompactionSummary& summary = plan.database.compaction.emplace();
    summary.size_before = findings.backend->meta.high_water_mark * findings.backend->meta.page_size;
    summary.wal_bytes = tail.write_bytes;
    summary.rejected_writes = tail.rejected;
  }
  plan.wal.replaced_entries = tail.replaced;
  plan.wal.rejected_requests = tail.rejected;
  if (tail.needs_alarm) {
    plan.warnings.emplace_back(
        "the alarm stays set until etcd starts, because it may have blocked some "
        "requests in the WAL. etcd replays those requests and then clears the alarm");
  }
  return tail;
}

void AddCompactionMarks(Plan& plan, bolt::TransactionRequest& request) {
  if (!plan.database.compaction) return;
  const std::uint64_t revision = plan.database.compaction->revision = plan.database.revision_after;
  // ExamineTail has moved every read that succeeded to the newest revision.
  plan.wal.renumbering.readable_from = plan.database.revision_before;
  if (revision <= 1) return;  // Nothing was ever written.
  const auto encoded = EncodeRevision({revision, 0});
  for (const std::string_view key : {"scheduledCompactRev", "finishedCompactRev"}) {
    SetKey(request, "meta", AsBytes(key), ByteView(encoded).first(kRevisionSize));
  }
}

Status SummarizeCompaction(const bolt::Database& database, std::shared_ptr<const LiveRecords> live,
                           CompactionSummary& summary) {
  if (!live) {
    ASSIGN_OR_RETURN(LiveRecords found, FindLiveRecords(database));
    live = std::make_shared<const LiveRecords>(std::move(found));
  }
  ASSIGN_OR_RETURN(summary.size_after, CompactedSize(database, *live));
  summary.largest = LargestLivePrefix(live->prefixes);
  summary.live = std::move(live);
  return {};
}

Result<DatabaseEdits> PlanDatabase(const FileView& data, const Findings& findings,
                                   const PlanOptions& options, const bolt::CommitPlan& commit,
                                   Plan& plan) {
  if (!plan.database.compaction) {
    const auto pages = commit.pages();
    const auto meta = commit.meta_page();
    return DatabaseEdits{{pages.begin(), pages.end()}, {meta.begin(), meta.end()}, {}};
  }
  // `data` shows the amendments already, but the builder starts from the file on disk.
  ASSIGN_OR_RETURN(const auto file,
                   (EditedDatabase{data, findings.backend_path, commit.edits}.Open()));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  CompactionSummary& summary = *plan.database.compaction;
  RETURN_IF_ERROR(SummarizeCompaction(database, options.live_records, summary));
  edit::EditList changes = findings.amends;
  std::ranges::copy(commit.edits, std::back_inserter(changes));
  const bool has_bad_sectors = findings.check && !findings.check->unreadable_free.empty();
  if (changes.empty() && !has_bad_sectors && summary.live->kept.size() == summary.live->records &&
      summary.size_after >= summary.size_before) {
    summary.size_after = summary.size_before;
    return DatabaseEdits();
  }
  return PlanExchange(data, findings, changes, plan);
}

Status KeepNewestSnap(const FileView& data, const Findings& findings, DatabaseEdits& database) {
  if (database.new_directory.empty()) return {};
  const auto is_in_wal = [&](const raftlog::SnapFile& snap) {
    return std::ranges::any_of(findings.log->marks, [&](const raftlog::SnapshotMark& mark) {
      return mark.index == snap.metadata.index && mark.term == snap.metadata.term;
    });
  };
  // A snapshot above the commit index on disk counts only once the plan has committed everything.
  for (const raftlog::SnapFile& snap : findings.snaps | std::views::filter(is_in_wal)) {
    const std::string name = raftlog::FormatSnapName(snap.name);
    const std::string path = JoinPath(kSnapDirectory, name);
    ASSIGN_OR_RETURN(FileStatus status, data.Stat(path));
    ASSIGN_OR_RETURN(Bytes content, ReadWhole(data, path, kMaxSnapBytes));
    database.prepare.emplace_back(edit::CreateFile{
        JoinPath(database.new_directory, name), std::move(content), std::move(status.attributes)});
    if (snap.metadata.index <= findings.CommitIndex()) break;
  }
  return {};
}

Result<std::unique_ptr<ReadableFile>> EditedDatabase::Open() const {
  const DatabaseAlone alone(*this);
  ASSIGN_OR_RETURN(const auto edited, edit::MakeOverlay(alone, WithPath(edits, kDatabaseName)));
  return edited->Open(kDatabaseName);
}

Status WriteCompactedDatabase(const bolt::Database& database, const LiveRecords& live,
                              FileSystem& files, const std::string& path) {
  const auto write = [&](std::uint64_t offset, ByteView bytes) -> Status {
    RETURN_IF_ERROR(files.WriteAt(path, offset, bytes));
    files.StartWriting(path, offset, bytes.size());
    return {};
  };
  ASSIGN_OR_RETURN(const std::uint32_t checksum, WriteCompactedCopy(database, live, write));
  return ReadAll(files, [&](const FileView& view) -> Status {
    ASSIGN_OR_RETURN(const auto copy, view.Open(path));
    return CheckCompactedCopy(*copy, checksum);
  });
}

}  // namespace rescue::etcd
