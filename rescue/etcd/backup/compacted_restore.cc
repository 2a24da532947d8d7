#include "rescue/etcd/backup/compacted_restore.h"

#include "rescue/etcd/backup/keyspace_writer.h"
#include "rescue/etcd/mvcc/compacted_copy.h"
#include "rescue/etcd/plan/compaction.h"

namespace rescue::backup {
namespace {

// A database of this size can be read in any order, wherever it is.
constexpr std::uint64_t kSmallDatabase = 32 * kMiB;
// The new WAL without carried entries, the .snap file, and the pages of the new membership.
constexpr std::uint64_t kMemberOverhead = 128 * kKiB;

Result<bool> IsPlainLocalFile(const Source& source) {
  if (source.base.is_stream && source.in_store) return false;
  ASSIGN_OR_RETURN(const auto file, OpenPlainBase(source));
  return source.base.copy || file->descriptor() >= 0;
}

Status AddDeltas(const Source& source, const ReadableFile& base, etcd::LiveRecordFinder& finder) {
  std::string value;
  FollowOptions follow{.last = source.options.to_revision};
  follow.apply = [&](const Event& event) -> Status {
    const Bytes key = etcd::EncodeRecordKey(RecordOf(event));
    etcd::EncodeRecordValue(RecordOf(event), value);
    ASSIGN_OR_RETURN(const auto record, etcd::DecodeKeyRecord(key, AsBytes(value)));
    return finder.Add(record);
  };
  StoreObject reading;
  RETURN_IF_ERROR(FollowDeltas(*source.files, base, source.deltas, follow, reading));
  return {};
}

Status MeasureBackup(const Source& source, RestorePlan& restore) {
  ASSIGN_OR_RETURN(const auto base, OpenPlainBase(source));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*base));
  std::shared_ptr<const etcd::LiveRecords> live = restore.options.live_records;
  if (!live) {
    etcd::LiveRecordFinder finder;
    RETURN_IF_ERROR(finder.AddAll(database));
    if (!restore.carries_log) RETURN_IF_ERROR(AddDeltas(source, *base, finder));
    live = std::make_shared<const etcd::LiveRecords>(finder.Finish());
  }
  etcd::CompactionSummary& summary = *restore.plan.database.compaction;
  summary.size_before = std::max(summary.size_before, live->bytes);  // The deltas may add much.
  return etcd::SummarizeCompaction(database, std::move(live), summary);
}

}  // namespace

Result<bool> CompactsDirectly(const Source& source, const RestorePlan& restore) {
  if (!restore.options.compact || (!source.deltas.empty() && !restore.carries_log)) return false;
  return IsPlainLocalFile(source);
}

Status PlanCompactedRestore(const Source& source, RestorePlan& restore) {
  etcd::Plan& plan = restore.plan;
  if (!plan.database.compaction) plan.database.compaction.emplace();
  plan.database.compaction->size_before = source.backend_bytes;
  plan.database.compaction->revision = plan.database.revision_after;
  ASSIGN_OR_RETURN(const bool is_plain, IsPlainLocalFile(source));
  if (!is_plain && source.backend_bytes > kSmallDatabase) return {};
  // What is wrong with a backup is reported, or avoided, when all of it is verified.
  Status measured = MeasureBackup(source, restore);
  if (!measured) return SpeaksOfBackup(measured.error()) ? Status() : measured;
  restore.bytes += plan.database.compaction->size_after + kMemberOverhead;
  ASSIGN_OR_RETURN(const bool is_direct, CompactsDirectly(source, restore));
  if (is_direct) restore.bytes -= source.restored_bytes();
  return {};
}

Status BuildCompactedDatabase(const FileView& source, const bolt::CommitPlan& commit,
                              const Attributes& attributes, FileSystem& member,
                              etcd::CompactionSummary& summary) {
  const std::string path(etcd::kBackendPath);
  ASSIGN_OR_RETURN(const auto file, (etcd::EditedDatabase{source, path, commit.edits}.Open()));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  RETURN_IF_ERROR(etcd::SummarizeCompaction(database, /*live=*/nullptr, summary));
  ASSIGN_OR_RETURN(const std::uint64_t free, member.FreeSpace());
  if (summary.size_after > free) {
    return Fail(ErrorKind::kRefused, "no-space",
                fmt::format("compact the restored database: the compacted copy needs {}, which is "
                            "{} more than the free space",
                            FormatSize(summary.size_after), FormatSize(summary.size_after - free)),
                "free more space, or unpack the backup on another disk and restore from that file");
  }
  RETURN_IF_ERROR(member.CreateFile(path, attributes));
  return etcd::WriteCompactedDatabase(database, *summary.live, member, path);
}

}  // namespace rescue::backup
