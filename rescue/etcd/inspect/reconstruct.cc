#include "rescue/etcd/inspect/reconstruct.h"

#include "rescue/bolt/meta.h"
#include "rescue/bolt/new_root.h"
#include "rescue/etcd/inspect/bump.h"
#include "rescue/etcd/inspect/root_state.h"
#include "rescue/etcd/inspect/wal_check.h"

namespace rescue::etcd {
namespace {

// etcd is asked to replay at most this much of the WAL.
constexpr WindowLimits kReplayWindow{100'000, 64 * kMiB};
constexpr std::size_t kMaxRootPages = 4;
constexpr std::size_t kMaxAnchorTries = 256;
// Records that cannot stay in their page are held in the plan and in the journal.
constexpr std::uint64_t kMaxCopiedBytes = 256 * kMiB;

// Without a meta page, the page size is the one at which pages carry their own numbers.
Result<std::optional<bolt::Meta>> GuessMeta(const ReadableFile& file) {
  constexpr std::uint64_t kProbedPages = 64;
  for (std::uint64_t size = 4 * kKiB; size <= 64 * kKiB; size *= 2) {
    const std::uint64_t pages = file.size() / size;
    for (std::uint64_t page = 2; page < std::min(pages, kProbedPages); ++page) {
      ASSIGN_OR_RETURN(const Bytes id, ReadExactly(file, page * size, sizeof(ul64)));
      if (*ByteReader(id).Read<ul64>() != page) continue;
      return bolt::Meta{.page_size = size, .high_water_mark = pages};
    }
  }
  return std::nullopt;
}

// A revision that is complete, and the WAL entries at which the key space was at that revision.
struct Anchor {
  std::uint64_t revision = 0;
  std::uint64_t first_entry = 0;
  std::uint64_t last_entry = 0;
};

class Reconstructor {
 public:
  Reconstructor(const FileView& data, const Findings& findings, const ReadableFile& file)
      : data_(data), findings_(findings), file_(file) {}

  Result<std::optional<Reconstruction>> Run() {
    RETURN_IF_ERROR(Scan());
    if (scan_.leaves.empty() || (roots_.empty() && !findings_.log)) return std::nullopt;
    if (findings_.log) {
      const raftlog::Log& log = *findings_.log;
      ASSIGN_OR_RETURN(window_, ReadWalWindow(data_, log, log.last_index(), kReplayWindow));
    }
    FindLastCompaction();
    std::vector<KeyTree> trees;
    trees.reserve(roots_.size());
    for (const RootPage& root : roots_) trees.push_back(root.keys);
    ASSIGN_OR_RETURN(keys_, MergeKeys(file_, meta_, scan_, trees, compacted_));
    RETURN_IF_ERROR(CompareWithWal());
    const std::optional<Anchor> anchor = FindAnchor();
    const std::uint64_t index = anchor ? EndAt(*anchor) : EndWithoutAnchor();
    if (index == 0) return std::nullopt;
    ResolveDoubts(index);

    const auto window = wal_ends_early_ ? std::span<const WalRequest>() : window_;
    ASSIGN_OR_RETURN(RootState state, RecoverRootState(file_, meta_, roots_, findings_,
                                                       {index, compacted_, keys_.compacted_by_tree,
                                                        window, &scan_.leases}));
    std::ranges::move(state.doubts, std::back_inserter(result_.doubts));
    RETURN_IF_ERROR(PlanEdits(std::move(state.buckets)));
    result_.tree_is_intact = keys_.tree_is_intact;
    result_.recovers_more = result_.recovers_more || keys_.uses_free_pages;
    return std::move(result_);
  }

 private:
  Status Scan() {
    ASSIGN_OR_RETURN(const auto metas, bolt::ReadMetas(file_));
    const bolt::Meta* const newest = bolt::NewestOf(metas);
    ASSIGN_OR_RETURN(const auto meta,
                     newest != nullptr ? std::optional(*newest) : GuessMeta(file_));
    if (!meta) return {};
    meta_ = *meta;
    meta_.high_water_mark = std::min(meta_.high_water_mark, file_.size() / meta_.page_size);
    const auto unreadable = findings_.check ? std::span(findings_.check->unreadable_free)
                                            : std::span<const bolt::PageRun>();
    ASSIGN_OR_RETURN(scan_, ScanPages(file_, meta_, unreadable));
    std::ranges::stable_partition(scan_.roots,
                                  [&](std::uint64_t page) { return page == meta_.root_page; });
    ASSIGN_OR_RETURN(roots_, ReadRootPages(file_, meta_, scan_.roots));
    if (roots_.empty()) return {};
    furthest_root_ = roots_.front();
    // A restore resets the index, and leaves root pages of the old cluster with higher ones.
    const auto beyond_wal = std::ranges::stable_partition(roots_, [&](const RootPage& root) {
      return !findings_.log || root.consistent_index <= findings_.LastIndex();
    });
    if (beyond_wal.begin() != roots_.begin()) roots_.erase(beyond_wal.begin(), roots_.end());
    roots_.resize(std::min(roots_.size(), kMaxRootPages));
    return {};
  }

  // The commit that recorded a compaction may be lost, while leaves show that it took place.
  void FindLastCompaction() {
    for (const RootPage& root : roots_) compacted_ = std::max(compacted_, root.compacted);
    if (scan_.highest_compacted <= compacted_) return;
    if (roots_.empty()) compacted_ = scan_.highest_compacted;
    for (const WalRequest& it : window_) {
      if (it.request.kind != RequestKind::kCompaction) continue;
      const auto request = DecodeRequest(it.entry.data);
      if (request && request->compaction >= scan_.highest_compacted) {
        compacted_ = request->compaction;
      }
    }
  }

  // Adds what the WAL shows to be missing or corrupt to the holes.
  Status CompareWithWal() {
    std::uint64_t bytes = 0;
    for (const RecordRun& run : keys_.runs | std::views::reverse) {
      if (revisions_.size() > kReplayWindow.requests || bytes > kReplayWindow.bytes) break;
      ASSIGN_OR_RETURN(const LeafContent leaf, ReadRun(run));
      for (const LeafRecord& it : leaf.records | std::views::reverse) {
        AddOlderRecord(it.record, revisions_);
        bytes += it.record.raw_value.size();
        if (it.trust != Trust::kCertain) uncertain_.insert(it.record.revision.main);
      }
    }
    if (window_.empty()) return {};
    MatchRevisions(window_, revisions_);
    const auto& backend = findings_.backend;
    const bool may_reject = !backend || !backend->alarms.empty() || backend->users.are_in_force;
    const RevisionContext context{compacted_, LastEntryBeforeRescue(*findings_.log), may_reject};
    for (const Mismatch& mismatch : FindMismatches(window_, revisions_, context)) {
      const RevisionSpan span{{mismatch.first, 0}, {mismatch.last + 1, 0}};
      if (mismatch.kind == Mismatch::Kind::kCorruptRevision) corrupt_.insert(mismatch.first);
      std::erase_if(keys_.holes, [&](const RevisionSpan& hole) {
        return span.first <= hole.first && hole.until <= span.until;
      });
      keys_.holes.push_back(span);
    }
    std::ranges::sort(keys_.holes, {}, &RevisionSpan::first);
    return {};
  }

  // Returns true if exactly one request can have written the revision, and none of it is missing.
  bool IsAnchor(std::size_t i, bool ends_at_hole) const {
    const RevisionRecords& revision = revisions_[i];
    if (!revision.writer) return false;
    const auto put = std::ranges::find_if(
        revision.records, [](const HeldRecord& record) { return record.state.created != 0; });
    if (put == revision.records.end()) return false;
    std::size_t writers = 0;
    std::size_t older_writes = 0;
    for (std::size_t at = 0; at < window_.size(); ++at) {
      if (NamedWrites(window_[at].request).MayLeave(*put)) ++writers;
      if (at > *revision.writer && window_[at].request.MayWrite()) ++older_writes;
    }
    // The real writer may be older than the window, with an equal request inside it.
    const bool follows = older_writes == 0 || i + 1 == revisions_.size() ||
                         revisions_[i + 1].writer || revisions_[i + 1].is_bump() ||
                         corrupt_.contains(revisions_[i + 1].main);
    std::size_t named = 0;
    bool has_range = false;
    ForEachWrite(window_[*revision.writer].request, [&](const Operation& write) {
      ++named;
      has_range = has_range || !write.range_end.empty();
    });
    const bool is_complete = !ends_at_hole || (!has_range && named == revision.records.size());
    return writers == 1 && follows && is_complete;
  }

  // Returns the highest anchor between the revisions `first` and `last`, where a hole follows.
  std::optional<Anchor> FindAnchorIn(std::uint64_t first, std::uint64_t last) {
    const auto begin =
        std::ranges::lower_bound(revisions_, last, std::greater(), &RevisionRecords::main);
    const auto top = static_cast<std::size_t>(begin - revisions_.begin());
    for (std::size_t i = top; i < std::min(revisions_.size(), top + kMaxAnchorTries); ++i) {
      if (revisions_[i].main < first) break;
      if (!IsAnchor(i, i == top)) continue;
      const std::size_t writer = *revisions_[i].writer;
      Anchor anchor{revisions_[i].main, window_[writer].entry.index, findings_.LastIndex()};
      std::uint64_t later_writes = 0;
      for (const WalRequest& it : std::span(window_).first(writer)) {
        if (!it.request.MayWrite()) continue;
        ++later_writes;
        anchor.last_entry = it.entry.index - 1;
      }
      // Going back must not drop revisions that only the database has.
      wal_ends_early_ = revisions_.front().main - anchor.revision > later_writes;
      return wal_ends_early_ ? std::nullopt : std::optional(anchor);
    }
    return std::nullopt;
  }

  // Returns an anchor below the lowest hole that has one. The state below a compaction is incomplete,
  // and the entries before a bump name other revisions, so etcd cannot replay from there.
  std::optional<Anchor> FindAnchor() {
    std::uint64_t lowest = compacted_;
    const auto bump = std::ranges::find_if(revisions_, &RevisionRecords::is_bump);
    if (bump != revisions_.end()) lowest = std::max(lowest, bump->main);
    for (const RevisionSpan& hole : keys_.holes) {
      if (auto anchor = FindAnchorIn(lowest, hole.first.main - 1)) return anchor;
      lowest = std::max(lowest, hole.until.main + (hole.until.sub == 0 ? 0 : 1));
    }
    return FindAnchorIn(lowest, Gap::kOpen);
  }

  // Both return the consistent index of the result, or 0 if there is none.
  std::uint64_t EndAt(const Anchor& anchor) {
    const std::uint64_t stored = roots_.empty() ? 0 : roots_.front().consistent_index;
    result_.is_anchored = true;
    result_.recovers_more = stored > anchor.last_entry;
    for (const RevisionRecords& revision : revisions_) {
      if (revision.main <= anchor.revision) break;
      if (!revision.writer && !uncertain_.contains(revision.main)) ++result_.unexplained_revisions;
    }
    // One changed value between matching ones is corruption.
    if (result_.unexplained_revisions == 1 && !corrupt_.empty()) result_.unexplained_revisions = 0;
    CutAbove(anchor.revision);
    return std::clamp(stored, anchor.first_entry, anchor.last_entry);
  }

  std::uint64_t EndWithoutAnchor() {
    if (wal_ends_early_ && furthest_root_) roots_ = {*furthest_root_};
    std::uint64_t index = roots_.empty() ? findings_.LastIndex() : roots_.front().consistent_index;
    if (roots_.empty()) {
      // Start after the newest write that is there, or else before all writes of the WAL.
      const auto newest = std::ranges::find_if(
          revisions_, [](const RevisionRecords& it) { return it.writer.has_value(); });
      const std::size_t applied = newest == revisions_.end() ? window_.size() : *newest->writer;
      for (const WalRequest& it : std::span(window_).first(applied)) {
        if (it.request.MayWrite()) index = it.entry.index - 1;
      }
    }
    std::uint64_t last = revisions_.empty() ? 1 : revisions_.front().main;
    for (const RevisionRecords& revision : revisions_) {
      if (!revision.writer) continue;
      if (window_[*revision.writer].entry.index <= index) break;
      last = revision.main - 1;
    }
    CutAbove(last);
    result_.gaps.emplace_back().first = {last + 1, 0};
    return index;
  }

  // The holes that remain become gaps.
  void CutAbove(std::uint64_t revision) {
    last_revision_ = revision;
    for (const RevisionSpan& hole : keys_.holes) {
      if (hole.first.main > revision) break;
      Gap& gap = result_.gaps.emplace_back();
      gap.first = hole.first;
      gap.until = std::min(hole.until, Revision{revision + 1, 0});
    }
  }

  // For a record that the WAL wrote, the WAL proves its value, and shows whether its key was deleted afterwards.
  void ResolveDoubts(std::uint64_t index) {
    TouchedKeys may_be_deleted;
    TouchedKeys deleted;
    const bool may_reject = !findings_.backend || findings_.backend->users.are_in_force ||
                            std::ranges::any_of(window_, ChangesRules);
    std::size_t next = 0;
    for (const RevisionRecords& revision : revisions_) {
      if (!revision.writer) continue;
      for (; next < *revision.writer; ++next) {
        const KeyRequest& request = window_[next].request;
        if (window_[next].entry.index > index) continue;
        may_be_deleted.AddDeletions(request);
        if (!may_reject && request.kind != RequestKind::kTransaction) deleted.AddDeletions(request);
      }
      for (const HeldRecord& record : revision.records) {
        const auto hits = [&](const TouchedKeys& keys) {
          return keys.Contains(record.key) || keys.Revokes(record.state.lease);
        };
        keys_.ambiguous.erase(record.revision);
        if (!keys_.maybe_deleted.contains(record.revision)) continue;
        if (hits(deleted)) deleted_.insert(record.revision);
        if (hits(deleted) || !hits(may_be_deleted)) keys_.maybe_deleted.erase(record.revision);
      }
    }
    std::erase_if(keys_.ambiguous, [&](const Revision& it) { return it.main > last_revision_; });
    if (!keys_.ambiguous.empty()) {
      result_.doubts.push_back(
          fmt::format("{} values may be corrupt: the database has conflicting copies of them",
                      keys_.ambiguous.size()));
    }
    if (keys_.mixes_compactions) {
      result_.doubts.emplace_back(
          "Deleted keys may reappear, because a compaction was only partly written");
    }
    if (keys_.maybe_deleted.empty()) return;
    result_.doubts.push_back(fmt::format(
        "Deleted keys may reappear: up to {} keys come from pages that predate a compaction",
        keys_.maybe_deleted.size()));
  }

  Result<LeafContent> ReadRun(const RecordRun& run) const {
    ASSIGN_OR_RETURN(LeafContent leaf, ReadKeyLeaf(file_, meta_, run.page));
    if (leaf.records.size() < std::size_t{run.begin} + run.count) {
      return Fail(
          ErrorKind::kDataDamaged, "bolt-page",
          fmt::format("cannot scan the database: page {} changed while it was read", run.page));
    }
    leaf.records.resize(std::size_t{run.begin} + run.count);
    leaf.records.erase(leaf.records.begin(), leaf.records.begin() + run.begin);
    return leaf;
  }

  bool KeepsAllOf(const RecordRun& run) const {
    const auto corrupt = corrupt_.lower_bound(run.first.main);
    const auto deleted = deleted_.lower_bound(run.first);
    return run.last.main <= last_revision_ &&
           (corrupt == corrupt_.end() || *corrupt > run.last.main) &&
           (deleted == deleted_.end() || *deleted > run.last);
  }

  Result<std::unique_ptr<bolt::Tree>> BuildKeyTree() const {
    bolt::TreeBuilder tree;
    std::uint64_t copied = 0;
    for (const RecordRun& run : keys_.runs) {
      if (run.first.main > last_revision_) break;
      ASSIGN_OR_RETURN(const LeafContent leaf, ReadRun(run));
      if (run.is_whole_leaf && KeepsAllOf(run)) {
        tree.AddLeafPage(run.page, ToBytes(leaf.records.front().record.raw_key));
        continue;
      }
      for (const auto& [record, trust] : leaf.records) {
        if (record.revision.main > last_revision_ || corrupt_.contains(record.revision.main) ||
            deleted_.contains(record.revision)) {
          continue;
        }
        copied += record.raw_value.size();
        tree.AddRecord(ToBytes(record.raw_key), ToBytes(record.raw_value));
      }
      if (copied > kMaxCopiedBytes) {
        return Fail(ErrorKind::kDataDamaged, "too-many-records",
                    "cannot reassemble the database: too many records would have to be copied");
      }
    }
    return tree.Finish();
  }

  Status PlanEdits(SmallBuckets buckets) {
    bolt::BucketTrees trees;
    ASSIGN_OR_RETURN(trees[std::string(kKeyBucket)], BuildKeyTree());
    for (auto& [name, records] : buckets) {
      bolt::TreeBuilder tree;
      for (auto& [key, value] : records) tree.AddRecord(ToBytes(AsBytes(key)), std::move(value));
      trees[name] = tree.Finish();
    }
    ASSIGN_OR_RETURN(result_.edits,
                     bolt::PlanNewRoot(findings_.backend_path, meta_, std::move(trees)));
    return {};
  }

  const FileView& data_;
  const Findings& findings_;
  const ReadableFile& file_;

  bolt::Meta meta_;
  PageScan scan_;
  std::vector<RootPage> roots_;  // the best first
  std::optional<RootPage> furthest_root_;
  std::uint64_t compacted_ = 0;
  MergedKeys keys_;
  std::vector<WalRequest> window_;
  std::vector<RevisionRecords> revisions_;  // the newest of `keys_`, newest first
  std::set<std::uint64_t> uncertain_;       // of these, the ones that may end in a stale page
  bool wal_ends_early_ = false;

  // What the result leaves out of `keys_`.
  std::uint64_t last_revision_ = 0;
  std::set<std::uint64_t> corrupt_;
  std::set<Revision> deleted_;
  Reconstruction result_;
};

}  // namespace

Result<std::optional<Reconstruction>> Reconstruct(const FileView& data, const Findings& findings) {
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  auto result = Reconstructor(data, findings, *file).Run();
  if (!result && result.error().kind == ErrorKind::kDataDamaged) return std::nullopt;
  return result;
}

}  // namespace rescue::etcd
