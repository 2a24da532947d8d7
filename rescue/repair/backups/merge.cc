#include "rescue/repair/backups/merge.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/backup/keyspace_writer.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/backup/sound_source.h"
#include "rescue/etcd/plan/compaction.h"
#include "rescue/repair/datadir/rejoin_marker.h"

namespace rescue::session {
namespace {

// Returns the snapshot as a restore would write it, with the pages of its deltas in memory. It ends
// before the first corrupt delta, and before the one that exceeds this limit.
Result<std::unique_ptr<ReadableFile>> OpenWithDeltas(backup::Source source) {
  constexpr std::uint64_t kMaxDeltaBytes = 256 * kMiB;
  const backup::BackendWithLog base(nullptr, [&] { return backup::OpenPlainBase(source); });
  ASSIGN_OR_RETURN(auto snapshot, base.Open(etcd::kBackendPath));
  while (!source.deltas.empty()) {
    etcd::EditedDatabase database{base, std::string(etcd::kBackendPath), {}};
    const auto keep = [&](std::uint64_t offset, ByteView bytes) {
      database.edits.emplace_back(edit::WriteRange{database.path, offset, ToBytes(bytes)});
      return Status();
    };
    ASSIGN_OR_RETURN(auto file, base.Open(etcd::kBackendPath));
    auto writer = backup::KeyspaceWriter::Open(std::move(file), keep);
    if (!writer) break;
    const auto apply = [&](const backup::Event& event) -> Status {
      if (writer->bytes_written() <= kMaxDeltaBytes) return writer->Apply(event);
      return Fail(ErrorKind::kRefused, "delta-too-large", "too many deltas for a merge");
    };
    backup::StoreObject reading = source.deltas.front();
    if (backup::FollowDeltas(*source.files, *snapshot, source.deltas,
                             {.keeps_unknown_leases = true, .apply = apply}, reading) &&
        writer->Finish())
      return database.Open();
    const auto failed = std::ranges::find(source.deltas, reading);
    source.deltas.erase(failed == source.deltas.end() ? source.deltas.begin() : failed,
                        source.deltas.end());
  }
  return snapshot;
}

// What a merge leaves to be desired, from the most important criterion. Less is better.
struct MergeRank {
  std::uint64_t missing_revisions = 0;
  std::uint64_t lost_keys = 0;
  bool supplies_nothing = true;

  explicit MergeRank(const etcd::Recovery& recovery)
      : lost_keys(recovery.loss.keys.CountCertain()),
        supplies_nothing(!recovery.supplement || recovery.supplement->taken.empty()) {
    for (const auto& [first, last] : recovery.loss.gaps) missing_revisions += last - first + 1;
  }
  // NOLINTNEXTLINE(modernize-use-nullptr): there is no pointer here
  auto operator<=>(const MergeRank&) const = default;
};

// An older snapshot has nothing that an undamaged later one of the same history lacks.
bool MayOlderSnapshotHelp(const FileView& data, const etcd::Findings& merged,
                          const backup::Source& source) {
  const auto& use = merged.recovery.supplement;
  const etcd::DatabaseLoss& loss = merged.recovery.loss;
  if (!use || (loss.none() && !merged.recovery.cause.empty())) return false;
  if (loss.has_gaps && use->is_incomplete) return true;
  if (!loss.none() && !use->taken.empty() && loss.keys.CountCertain() == 0) return false;
  if (use->proven_until == 0 || use->conflicts > 0) return true;
  const auto damage = backup::FindDamage(data, merged, source);
  return !damage || !damage->evidence.empty();
}

etcd::Supplement SupplementOf(const backup::Source& source) {
  const auto open = [&source]() -> Result<std::unique_ptr<ReadableFile>> {
    ASSIGN_OR_RETURN(auto file, backup::OpenPlainBase(source));
    ASSIGN_OR_RETURN(const auto judged,
                     source.base.Judge(*file, {.progress = TrackBackupReading()}));
    RETURN_IF_ERROR(backup::AcceptBase(source, judged));
    return source.deltas.empty() ? std::move(file) : OpenWithDeltas(source);
  };
  const std::string& path = source.base_path;
  const std::int64_t made = source.deltas.empty() ? backup::TimeIn(path) : source.moment.at;
  std::string name = made > 0 ? FormatTime(made, "the backup of %-d %B") : "the backup " + path;
  if (source.base.copy || path == "db" || path.ends_with("snap/db")) name = source.label;
  return {source.label + "/" + path, Printable(name, 200), open};
}

Result<etcd::Findings> InspectWithSource(const Request& request, const datadir::Target& target,
                                         etcd::InspectOptions options) {
  const BackupOptions& named = request.change.source.backup();
  ASSIGN_OR_RETURN(const BackupLocation from, LocateBackup(request, target));
  std::string path = from.path;
  const bool is_member =
      std::ranges::any_of(std::array{"member/snap/db", "snap/db"}, [&](auto database) {
        if (from.local == nullptr || !from.local->Stat(JoinPath(from.path, database))) return false;
        path = JoinPath(from.path, database);
        return true;
      });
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

Result<etcd::Findings> InspectWithBackup(const FileView& data, etcd::InspectOptions options,
                                         const backup::Source& source) {
  const auto inspect = [&](const backup::Source& chain) -> Result<etcd::Findings> {
    options.supplement = SupplementOf(chain);
    auto findings = etcd::Inspect(data, options);
    RETURN_IF_ERROR(chain.files->WasRead());
    if (const backup::Moment& made = chain.moment; findings && findings->recovery.supplement) {
      findings->recovery.supplement->file =
          fmt::format("{} ({})", made.file, backup::DescribeTime(made.at, made.by_file));
    }
    return findings;
  };
  Result<etcd::Findings> best = inspect(source);
  if (!source.store) return best;
  std::vector<backup::StoreObject> older = backup::Fulls(*source.store);
  std::erase_if(older, [&](const auto& full) { return full.path == source.base_path; });
  if (older.empty() ||
      (best ? !MayOlderSnapshotHelp(data, *best, source) : IsReadError(best.error())))
    return best;
  const std::size_t count = std::min(older.size(), backup::kMaxSnapshotsTried - 1);
  Activity activity("searching the older snapshots", count);
  for (const backup::StoreObject& full : std::span(older).first(count)) {
    const auto chain = backup::StartingFrom(source, full);
    auto findings = compat::AndThen(chain, inspect);
    activity.Advance();
    if (!findings || !findings->recovery.supplement) continue;
    const bool is_settled = !MayOlderSnapshotHelp(data, *findings, *chain);
    if (!best || MergeRank(findings->recovery) < MergeRank(best->recovery))
      best = std::move(findings);
    if (is_settled) return best;
  }
  if (best && count < older.size()) best->recovery.supplement->search_limit = count + 1;
  return best;
}

Result<etcd::Findings> InspectAndMerge(const Request& request, const datadir::Target& target,
                                       const etcd::InspectOptions& options) {
  const BackupOptions& named = request.change.source.backup();
  ASSIGN_OR_RETURN(etcd::Findings findings, InspectWithSource(request, target, options));
  auto& use = findings.recovery.supplement;
  if (use) use->from = named.from;
  if (use && use->file.empty()) use->file = named.from;
  if (!use || use->proven_until > 0 || findings.recovery.is_lossless()) return findings;
  return Fail(ErrorKind::kRefused, "another-past",
              fmt::format("cannot merge {}: no record proves that it has this member's history",
                          named.from),
              Offer("use another backup[, or omit <--from> and <--merge> to repair this member "
                    "without one]"));
}

}  // namespace rescue::session
