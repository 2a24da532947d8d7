#include "rescue/etcd/reconstruct/reconstruct.h"

#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"
#include "rescue/etcd/reconstruct/key_selection.h"
#include "rescue/etcd/reconstruct/root_state.h"
#include "rescue/etcd/reconstruct/supplement.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kUsualPageSize = 4 * kKiB;
constexpr std::size_t kMaxRootPages = 8;
constexpr std::size_t kMaxLeftovers = 8;
// A single conflict between the pages and the WAL is a corrupt key.
constexpr std::uint64_t kMaxHarmlessConflicts = 1;

// Without a meta page, the page size is the one at which pages carry their own numbers.
Result<bolt::Meta> ReadOrGuessMeta(const ReadableFile& file) {
  constexpr std::uint64_t kProbedPages = 1024;
  ASSIGN_OR_RETURN(const auto metas, bolt::ReadMetas(file));
  if (const bolt::Meta* const newest = bolt::NewestOf(metas)) return *newest;
  for (std::uint64_t size = kUsualPageSize; size <= 64 * kKiB; size *= 2) {
    for (std::uint64_t page = 2; page < std::min(file.size() / size, kProbedPages); ++page) {
      ASSIGN_OR_RETURN(const Bytes header,
                       ReadExactly(file, page * size, sizeof(bolt::PageHeader)));
      if (ReadNodeHeader(header, page, size)) return bolt::Meta{.page_size = size};
    }
  }
  return bolt::Meta{.page_size = kUsualPageSize};
}

// Returns the root page of the key bucket that etcd would open, or 0.
std::uint64_t FindCurrentKeyRoot(const ScannedFile& file) {
  if (file.meta.root_page == 0) return 0;
  const auto keys = bolt::Database::WithRoot(*file.file, file.meta).FindBucket(AsBytes(kKeyBucket));
  return keys && *keys ? (*keys)->root_page() : 0;
}

class Reconstructor {
 public:
  explicit Reconstructor(const DamagedMember& member) : member_(member) {}

  Result<std::optional<Reconstruction>> Run(std::unique_ptr<ReadableFile> supplement) {
    RETURN_IF_ERROR(ScanFiles());
    if (!HasEvidence()) return std::nullopt;
    ChooseRoots();
    RETURN_IF_ERROR(ReadLastCommit());
    RETURN_IF_ERROR(FindLastCompaction());
    ASSIGN_OR_RETURN(Coverage coverage, MeasureCoverage(files_, compacted_));
    if (supplement) RETURN_IF_ERROR(AddSupplement(std::move(supplement), coverage));
    const KeyMerge pages(files_, compacted_);
    ASSIGN_OR_RETURN(WalFill fill, Fill(pages, coverage));
    if (result_.supplement) {
      for (const std::string& key : result_.supplement->unproven) fill.doubts.push_back({key});
    }
    if (fill.consistent_index == 0) return std::nullopt;
    ASSIGN_OR_RETURN(SelectedKeys keys, SelectKeys(files_.front(), pages, coverage, fill, commit_));
    if (keys.records == 0 && (roots_.empty() || !fill.holes.empty())) return std::nullopt;

    const StateTarget target{fill.consistent_index,
                             std::min(compacted_, fill.last_revision),
                             keys.finishes_compaction,
                             FindScheduledCompaction(fill),
                             fill.other_requests,
                             fill.first_entry_read,
                             &keys.leases};
    ASSIGN_OR_RETURN(RootState state, RecoverRootState(roots_, member_, target));
    CompareWithDatabase(fill, keys);
    MeasureLoss(fill, keys, std::move(state.doubts));
    RETURN_IF_ERROR(PlanEdits(std::move(keys.tree), state.buckets));
    return std::move(result_);
  }

 private:
  Status ScanFiles() {
    std::vector<std::string> paths = {member_.backend_path};
    std::ranges::copy(member_.other_databases | std::views::take(kMaxLeftovers),
                      std::back_inserter(paths));
    files_.reserve(paths.size() + 1);  // The root pages point to their files.
    for (const std::string& path : paths) RETURN_IF_ERROR(ScanFile(path));
    return {};
  }

  Status AddFile(std::unique_ptr<ReadableFile> opened) {
    const auto unreadable =
        files_.empty() ? member_.unreadable_pages : std::span<const bolt::PageRun>();
    ScannedFile& file = files_.emplace_back();
    file.file = std::move(opened);
    ASSIGN_OR_RETURN(file.meta, ReadOrGuessMeta(*file.file));
    ASSIGN_OR_RETURN(file.scan, ScanPages(*file.file, file.meta.page_size, unreadable));
    // The meta page may be older or newer than the file's length.
    const std::uint64_t pages = file.file->size() / file.meta.page_size;
    file.meta.high_water_mark = std::max<std::uint64_t>(
        {std::min(file.meta.high_water_mark, pages), file.scan.used_pages, 2});
    return {};
  }

  Status AddSupplement(std::unique_ptr<ReadableFile> file, Coverage& coverage) {
    RETURN_IF_ERROR(AddFile(std::move(file)));
    const bool was_restored = member_.log && BeganWithARestore(*member_.log);
    ASSIGN_OR_RETURN(result_.supplement,
                     AdmitSupplement(files_, compacted_, was_restored, coverage));
    return {};
  }

  Status ScanFile(const std::string& path) {
    const bool is_database = files_.empty();
    ASSIGN_OR_RETURN(auto opened, member_.data.Open(path));
    RETURN_IF_ERROR(AddFile(std::move(opened)));
    ScannedFile& file = files_.back();
    ASSIGN_OR_RETURN(auto roots, ReadRootPages(file));
    std::erase_if(roots, [this](const RootPage& root) { return IsOfFormerCluster(root); });
    roots.resize(std::min(roots.size(), kMaxRootPages));
    std::vector<KeyTree> trees;
    for (RootPage& root : roots) {
      root.last_revision = FindLastRevision(file.scan, root.keys);
      trees.push_back(root.keys);
      roots_.push_back(root);
    }
    LinkLeaves(file, trees, is_database ? FindCurrentKeyRoot(file) : 0);
    return {};
  }

  // A restore resets the consistent index, and leaves root pages with higher ones in the file.
  bool IsOfFormerCluster(const RootPage& root) const {
    return member_.log && root.consistent_index > member_.LastIndex() && !root.has_meta_page &&
           BeganWithARestore(*member_.log) && !member_.wal_has_lost_writes;
  }

  // If only the WAL is left and it is complete, the rebuild strategy lets etcd do the work.
  bool HasEvidence() const {
    const auto has_leaves = [](const ScannedFile& file) { return !file.scan.leaves.empty(); };
    if (std::ranges::any_of(files_, has_leaves) || !roots_.empty()) return true;
    return member_.log && (member_.log->Find(1) == nullptr || member_.wal_has_lost_writes);
  }

  void ChooseRoots() {
    std::ranges::stable_sort(roots_, std::greater(), &RootPage::consistent_index);
    roots_.resize(std::min(roots_.size(), kMaxRootPages));
  }

  Status ReadLastCommit() {
    if (roots_.empty()) return {};
    const RootPage& root = roots_.front();
    const Backend backend = ReadSmallBuckets(root.database());
    commit_.rules = RulesOf(backend);
    lists_other_members_ =
        member_.log && !backend.members.empty() &&
        !compat::Contains(backend.members, member_.log->metadata.node_id, &raftlog::Member::id);
    commit_.last_revision = root.last_revision;
    ASSIGN_OR_RETURN(commit_.leases, ReadLeaseIds(root));
    return {};
  }

  // The commit that recorded a compaction may be lost, while leaves show that it took place.
  Status FindLastCompaction() {
    std::uint64_t skipped = 0;
    for (const ScannedFile& file : files_) skipped = std::max(skipped, file.scan.highest_skipped);
    for (const RootPage& root : roots_) compacted_ = std::max(compacted_, root.keys.scheduled);
    if (skipped <= compacted_) return {};
    ASSIGN_OR_RETURN(const auto requested, FindCompactionOf(skipped));
    const bool may_be_unrecorded = roots_.empty() || !member_.log || member_.wal_has_lost_writes ||
                                   !member_.log->CanReplayAfter(commit_.rules.index);
    compacted_ = requested.value_or(may_be_unrecorded ? skipped : compacted_);
    return {};
  }

  // Returns the first compaction in the WAL that includes the revision, and that etcd may have run.
  Result<std::optional<std::uint64_t>> FindCompactionOf(std::uint64_t revision) const {
    if (!member_.log) return std::nullopt;
    ASSIGN_OR_RETURN(const Coverage coverage, MeasureCoverage(files_, revision));
    const KeyMerge pages(files_, revision);
    ASSIGN_OR_RETURN(const WalFill fill,
                     FillFromWal({member_.data, *member_.log, member_.entries_after_end, pages,
                                  coverage, commit_}));
    for (const WalCompaction& it : fill.compactions) {
      const bool may_have_run = it.is_accepted.is_yes() ||
                                (it.is_accepted.is_unknown() && it.revision <= coverage.highest);
      if (it.revision >= revision && may_have_run) return it.revision;
    }
    return std::nullopt;
  }

  // A compaction with an unknown outcome is left out, because keeping more history does no harm.
  std::uint64_t FindScheduledCompaction(const WalFill& fill) const {
    std::uint64_t scheduled = compacted_;
    for (const WalCompaction& it : fill.compactions) {
      if (it.is_accepted.is_yes() && it.index <= fill.consistent_index) {
        scheduled = std::max(scheduled, it.revision);
      }
    }
    return std::min(scheduled, fill.last_revision);
  }

  Result<WalFill> Fill(const KeyMerge& pages, const Coverage& coverage) {
    if (!member_.log) return FillWithoutWal(coverage, commit_);
    ASSIGN_OR_RETURN(WalFill fill,
                     FillFromWal({member_.data, *member_.log, member_.entries_after_end, pages,
                                  coverage, commit_}));
    const bool has_conflicts = fill.conflicts > kMaxHarmlessConflicts;
    const bool is_unconfirmed = fill.agreements == 0 && coverage.highest > 1;
    result_.may_have_diverged = has_conflicts || (is_unconfirmed && member_.is_wal_foreign);
    result_.uses_wal = has_conflicts ? fill.conflicts < fill.agreements / 4
                                     : !(is_unconfirmed && lists_other_members_);
    return result_.uses_wal ? std::move(fill) : FillWithoutWal(coverage, commit_);
  }

  void CompareWithDatabase(const WalFill& fill, const SelectedKeys& keys) {
    const std::uint64_t latest = member_.backend ? member_.backend->latest.main : 0;
    // etcd would write the newer revisions again, as far as its WAL reaches.
    const bool restores = keys.first_restored && (*keys.first_restored <= latest ||
                                                  fill.consistent_index > member_.LastIndex());
    result_.changes_keys = restores || keys.drops_linked;
    result_.changes_end =
        fill.consistent_index != member_.ConsistentIndex() || fill.last_revision != latest;
  }

  void MeasureLoss(const WalFill& fill, SelectedKeys& keys, std::vector<std::string> doubts) {
    DatabaseLoss& loss = result_.loss;
    if (result_.supplement) result_.supplement->taken = std::move(keys.supplied);
    loss.keys = std::move(keys.affected);
    loss.doubts = std::move(doubts);
    loss.has_gaps = !fill.holes.empty() || fill.has_unknown_end;
    loss.risks_values = keys.has_old_damage || loss.has_gaps;
    for (const auto& [first, last] : fill.holes.ranges()) {
      loss.gaps.push_back({first, last});
      // A revision bump, or a compaction that only a lost root page shows, leaves a gap, too.
      const std::uint64_t missing = last - std::min(last, std::max(first - 1, compacted_));
      if (missing < kRevisionUnit / 2 && !roots_.empty()) loss.writes += missing;
    }
    loss.writes = std::max(loss.writes, keys.lost_revisions);
    loss.has_reused_revisions = fill.has_reused_revisions;
    if (fill.has_reused_revisions) {
      loss.doubts.emplace_back(
          "etcd has run without some writes and has reused their revisions, so writes from "
          "before or after that may be missing");
    }
    if (fill.conflicts > kMaxHarmlessConflicts) {
      loss.doubts.push_back(fmt::format(
          "{} in the database {} with the WAL, and {} replaced by its writes",
          Plural(fill.conflicts, "# revision", "# revisions"),
          Plural(fill.conflicts, "conflicts", "conflict"), Plural(fill.conflicts, "is", "are")));
    }
  }

  Status PlanEdits(std::unique_ptr<bolt::Tree> keys, const SmallBuckets& buckets) {
    bolt::BucketTrees trees;
    trees[std::string(kKeyBucket)] = std::move(keys);
    for (const auto& [name, records] : buckets) trees[name] = bolt::TreeOf(records);
    ASSIGN_OR_RETURN(result_.edits, bolt::PlanNewRoot(member_.backend_path, files_.front().meta,
                                                      std::move(trees)));
    return {};
  }

  const DamagedMember& member_;
  std::vector<ScannedFile> files_;  // the database first
  std::vector<RootPage> roots_;     // the most recent first
  LastCommit commit_;
  bool lists_other_members_ = false;  // than the one whose WAL this is
  std::uint64_t compacted_ = 0;
  Reconstruction result_;
};

}  // namespace

Result<std::optional<Reconstruction>> Reconstruct(const DamagedMember& member,
                                                  std::unique_ptr<ReadableFile> supplement) {
  auto result = Reconstructor(member).Run(std::move(supplement));
  if (!result && result.error().kind == ErrorKind::kDataDamaged) return std::nullopt;
  return result;
}

}  // namespace rescue::etcd
