#include "rescue/etcd/mvcc/key_merge.h"

#include <unordered_map>

#include "rescue/bolt/leaves.h"
#include "rescue/etcd/mvcc/key_request.h"

namespace rescue::etcd {
namespace {

constexpr Revision kFirstRevision{2, 0};  // An empty key space is at revision 1.
constexpr Revision kNoEnd{~std::uint64_t{0}, 0};
constexpr std::size_t kMaxCopies = 10'000'000;  // 56 bytes each

Revision After(const Revision& revision) { return {revision.main, revision.sub + 1}; }

// A part of the key space that the newest tree lacks.
struct SearchedSpan : RevisionSpan {
  // Some leaf has to cover it from here on. Before that is only the rest of a transaction.
  Revision needed_from;
};

// One copy of a record that the newest tree lacks.
struct RecordCopy {
  Revision revision;
  const KeyLeaf* leaf = nullptr;
  std::uint64_t key_hash = 0;
  std::uint64_t digest = 0;
  std::uint32_t index = 0;  // in the leaf
  bool is_tombstone = false;
  bool is_bump = false;
  Trust trust = Trust::kCertain;
  bool is_current = false;  // It has outlived the last compaction.
};

class KeyMerger {
 public:
  KeyMerger(const ReadableFile& file, const bolt::Meta& meta, const PageScan& scan,
            std::uint64_t compacted)
      : file_(file), meta_(meta), scan_(scan), compacted_(compacted) {}

  Result<MergedKeys> Merge(std::span<const KeyTree> trees) {
    ASSIGN_OR_RETURN(trees, WithoutStaleRoots(trees));
    const KeyTree newest = trees.empty() ? KeyTree{0, compacted_} : trees.front();
    RETURN_IF_ERROR(TakeNewestTree(newest.root_page));
    merged_.compacted_by_tree = newest.compacted;
    merged_.mixes_compactions = newest.compacted < compacted_ && lowest_broken_.main <= compacted_;
    for (const KeyTree& tree : trees.subspan(std::min<std::size_t>(1, trees.size()))) {
      RETURN_IF_ERROR(NoteOlderTree(tree));
    }
    RETURN_IF_ERROR(ReadCopies());
    RemoveCompactedCopies();
    RETURN_IF_ERROR(RemoveSupersededCopies());
    ChooseCopies();
    std::ranges::sort(merged_.runs, {}, &RecordRun::first);
    FindHoles();
    return std::move(merged_);
  }

 private:
  // Returns true if a revision above the last compaction is missing between the two.
  bool Skips(const Revision& last, const Revision& next, bool next_is_bump) const {
    if (next.main <= compacted_ || next_is_bump) return false;
    if (next.main == last.main) return next.sub != last.sub + 1;
    return next.sub != 0 || next.main > std::max(last.main, compacted_) + 1;
  }

  const KeyLeaf* WholeLeafAt(const bolt::TreeSlot& slot, const bolt::LoadedPage* page) const {
    const KeyLeaf* const leaf = page != nullptr ? scan_.Find(slot.page) : nullptr;
    return leaf != nullptr && leaf->is_whole ? leaf : nullptr;
  }

  // Returns the first and the last revision of a tree, if the pages that hold them are intact.
  Result<std::optional<RevisionSpan>> ExtentOf(const KeyTree& tree) const {
    std::array<const KeyLeaf*, 2> edges{};
    for (std::size_t side = 0; side < 2; ++side) {
      std::uint64_t page = tree.root_page;
      for (int depth = 0; depth < bolt::kMaxTreeDepth && edges[side] == nullptr; ++depth) {
        ASSIGN_OR_RETURN(const auto node, bolt::LoadSlot(file_, meta_, {page, {}, {}}));
        if (!node || (node->is_leaf() && scan_.Find(page) == nullptr)) return std::nullopt;
        if (node->is_leaf()) edges[side] = scan_.Find(page);
        page = node->At(side == 0 ? 0 : node->count() - 1).child;
      }
      if (edges[side] == nullptr) return std::nullopt;
    }
    return RevisionSpan{edges[0]->first, After(edges[1]->last)};
  }

  // A stale leaf or branch in the place of a tree's root looks like a valid, much smaller tree.
  Result<std::span<const KeyTree>> WithoutStaleRoots(std::span<const KeyTree> trees) const {
    for (; !trees.empty(); trees = trees.subspan(1)) {
      ASSIGN_OR_RETURN(const auto extent, ExtentOf(trees.front()));
      if (!extent) break;
      const auto lies_before = [&](const KeyLeaf& leaf) { return leaf.last < extent->first; };
      const auto lies_after = [&](const KeyLeaf& leaf) { return extent->until <= leaf.first; };
      if (std::ranges::none_of(scan_.leaves, lies_before) ||
          std::ranges::none_of(scan_.leaves, lies_after)) {
        break;
      }
      // Old leaves before an intact tree were compacted, and later ones are of a lost commit.
      bool ends_too_early = extent->until.main < trees.front().compacted;
      for (const KeyTree& older : trees.subspan(1)) {
        ASSIGN_OR_RETURN(const auto other, ExtentOf(older));
        ends_too_early = ends_too_early ||
                         (other && other->first < extent->first && extent->until < other->until);
      }
      if (!ends_too_early) break;
    }
    return trees;
  }

  // An odd value is left out, so that the best of its copies is chosen.
  Status TakeLeaf(const KeyLeaf& leaf) {
    if (!leaf.has_odd_values) {
      merged_.runs.push_back(
          {leaf.page, 0, leaf.count, true, leaf.starts_with_bump, leaf.first, leaf.last});
      return {};
    }
    ASSIGN_OR_RETURN(const LeafContent content, ReadKeyLeaf(file_, meta_, leaf.page));
    tree_pages_.insert(leaf.page);
    for (std::uint32_t i = 0; i < content.records.size(); ++i) {
      const auto& [record, trust] = content.records[i];
      if (trust >= Trust::kLikely) {
        merged_.runs.push_back(
            {leaf.page, i, 1, false, record.key.empty(), record.revision, record.revision});
        continue;
      }
      odd_values_.insert(record.revision);
      searched_.push_back({{record.revision, After(record.revision)}, record.revision});
    }
    return {};
  }

  // A lost leaf may start inside a revision. No revision is skipped then, and only its slot shows
  // that the revision has more records.
  void NoteContinuation(const bolt::TreeSlot& slot) {
    const auto first = DecodeRevision(slot.from);
    if (first && first->sub > 0 && first->main > compacted_) continuations_.insert(*first);
  }

  // Takes its intact leaves, and notes the spans between them that have to be searched.
  Status TakeNewestTree(std::uint64_t root_page) {
    Revision last{1, 0};
    std::optional<Revision> broken_from;
    Status taken;
    merged_.tree_is_intact = true;
    const auto search_until = [&](const Revision& until) {
      SearchedSpan span{{After(last), until}, {last.main + 1, 0}};
      if (broken_from && last < *broken_from && !Skips(last, *broken_from, false)) {
        span.first = span.needed_from = *broken_from;
      }
      if (broken_from) lowest_broken_ = std::min(lowest_broken_, span.first);
      searched_.push_back(span);
    };
    const auto visit = [&](const bolt::TreeSlot& slot, const bolt::LoadedPage* page) {
      const KeyLeaf* const leaf = WholeLeafAt(slot, page);
      if (leaf == nullptr || leaf->first <= last) {
        merged_.tree_is_intact = false;
        tree_pages_.insert(slot.page);
        NoteContinuation(slot);
        if (!broken_from) broken_from = DecodeRevision(slot.from).value_or(kFirstRevision);
        return;
      }
      if (broken_from || Skips(last, leaf->first, leaf->starts_with_bump)) {
        search_until(leaf->first);
      }
      broken_from.reset();
      if (taken) taken = TakeLeaf(*leaf);
      last = leaf->last;
    };
    RETURN_IF_ERROR(bolt::ForEachLeafSlot(file_, meta_, root_page, visit));
    end_is_intact_ = !broken_from;
    search_until(kNoEnd);
    return taken;
  }

  // An older tree shows that nothing was stored between two of its leaves.
  Status NoteOlderTree(const KeyTree& tree) {
    const auto visit = [&](const bolt::TreeSlot& slot, const bolt::LoadedPage* page) {
      const KeyLeaf* const leaf = WholeLeafAt(slot, page);
      if (leaf == nullptr) return NoteContinuation(slot);
      if (tree.compacted >= compacted_) current_pages_.insert(leaf->page);
      const auto until = DecodeRevision(slot.until);
      if (until && until->main <= std::max(leaf->last.main, tree.compacted) + 1) {
        covered_.push_back({leaf->first, *until});
      }
    };
    return bolt::ForEachLeafSlot(file_, meta_, tree.root_page, visit);
  }

  bool IsSearched(const Revision& first, const Revision& last) const {
    const auto span = std::ranges::upper_bound(searched_, first, {}, &RevisionSpan::until);
    return span != searched_.end() && span->first <= last;
  }

  static std::uint64_t HashOfKey(const KeyRecord& record) {
    return std::hash<std::string_view>()(AsText(record.key));
  }

  Status ReadCopies() {
    for (const KeyLeaf& leaf : scan_.leaves) {
      if (!IsSearched(leaf.first, leaf.last)) continue;
      covered_.push_back({leaf.first, After(leaf.last)});
      leaf_firsts_.push_back(leaf.first);
      leaf_lasts_.push_back(leaf.last);
      ASSIGN_OR_RETURN(const LeafContent content, ReadKeyLeaf(file_, meta_, leaf.page));
      for (std::uint32_t i = 0; i < content.records.size(); ++i) {
        const auto& [record, trust] = content.records[i];
        if (!IsSearched(record.revision, record.revision)) continue;
        copies_.push_back(
            {record.revision, &leaf, HashOfKey(record), DigestOf(record.raw_value), i,
             record.tombstone, record.key.empty(), trust,
             current_pages_.contains(leaf.page) || odd_values_.contains(record.revision)});
      }
      if (copies_.size() > kMaxCopies) {
        return Fail(ErrorKind::kDataDamaged, "too-many-records",
                    "cannot reassemble the database: too many records are on orphaned pages");
      }
    }
    std::ranges::stable_sort(copies_, {}, &RecordCopy::revision);
    std::ranges::sort(leaf_firsts_);
    std::ranges::sort(leaf_lasts_);
    return {};
  }

  auto CopiesByRevision() const {
    return copies_ | std::views::chunk_by([](const RecordCopy& a, const RecordCopy& b) {
             return a.revision == b.revision;
           });
  }

  // A leaf that spans a revision without holding it proves that a compaction has removed it.
  void RemoveCompactedCopies() {
    std::vector<RecordCopy> kept;
    for (const auto& same : CopiesByRevision()) {
      const Revision revision = same.front().revision;
      const auto begun = std::ranges::upper_bound(leaf_firsts_, revision) - leaf_firsts_.begin();
      const auto ended = std::ranges::lower_bound(leaf_lasts_, revision) - leaf_lasts_.begin();
      // A deletion stays, because the put that it deleted may stay, too.
      if (revision.main > compacted_ || same.front().is_tombstone ||
          std::ssize(same) >= begun - ended) {
        std::ranges::copy(same, std::back_inserter(kept));
      }
    }
    copies_ = std::move(kept);
  }

  // A compaction keeps only the last record of each key. Any leaf in the file can show a later one.
  Status RemoveSupersededCopies() {
    std::unordered_map<std::uint64_t, Revision> last_compacted;
    for (const RecordCopy& copy : copies_) {
      if (copy.revision.main <= compacted_) last_compacted[copy.key_hash] = copy.revision;
    }
    if (last_compacted.empty()) return {};
    for (const KeyLeaf& leaf : scan_.leaves) {
      if (leaf.last < copies_.front().revision) continue;
      ASSIGN_OR_RETURN(const LeafContent content, ReadKeyLeaf(file_, meta_, leaf.page));
      for (const auto& [record, trust] : content.records) {
        const auto last = last_compacted.find(HashOfKey(record));
        if (last == last_compacted.end()) continue;
        if (record.revision.main > compacted_) {
          written_later_.insert(last->first);
        } else {
          last->second = std::max(last->second, record.revision);
        }
      }
    }
    std::erase_if(copies_, [&](const RecordCopy& copy) {
      return copy.revision.main <= compacted_ && copy.revision < last_compacted[copy.key_hash];
    });
    return {};
  }

  // Prefers the copies in leaves that are kept whole, because the new tree can point to those.
  void ChooseCopies() {
    std::unordered_map<const KeyLeaf*, std::uint32_t> kept;
    for (const RecordCopy& copy : copies_) ++kept[copy.leaf];
    const std::size_t from_tree = merged_.runs.size();
    for (const auto& same : CopiesByRevision()) {
      const bool agree = std::ranges::all_of(
          same, [&](const RecordCopy& copy) { return copy.digest == same.front().digest; });
      const RecordCopy& best = *std::ranges::max_element(same, {}, [&](const RecordCopy& copy) {
        const bool is_kept_whole = copy.leaf->is_whole && !copy.leaf->has_odd_values &&
                                   kept[copy.leaf] == copy.leaf->count;
        return std::tuple(agree ? Trust::kCertain : copy.trust, is_kept_whole, copy.leaf->count);
      });
      if (best.trust == Trust::kStale && (!agree || std::ssize(same) == 1)) {
        lost_values_.push_back(best.revision);
        continue;
      }
      if (std::ranges::any_of(same, [&](const RecordCopy& copy) {
            return copy.trust == best.trust && copy.digest != best.digest;
          })) {
        merged_.ambiguous.insert(best.revision);
      }
      if (best.revision.main <= compacted_ && !best.is_tombstone && !best.is_bump &&
          !written_later_.contains(best.key_hash) &&
          std::ranges::none_of(same, &RecordCopy::is_current)) {
        merged_.maybe_deleted.insert(best.revision);
      }
      merged_.uses_free_pages =
          merged_.uses_free_pages || std::ranges::none_of(same, [&](const RecordCopy& copy) {
            return copy.digest == best.digest && tree_pages_.contains(copy.leaf->page);
          });
      const bool continues = merged_.runs.size() > from_tree &&
                             merged_.runs.back().page == best.leaf->page &&
                             merged_.runs.back().begin + merged_.runs.back().count == best.index;
      if (!continues) {
        merged_.runs.push_back(
            {best.leaf->page, best.index, 0, false, best.is_bump, best.revision, best.revision});
      }
      RecordRun& run = merged_.runs.back();
      run.last = best.revision;
      run.is_whole_leaf =
          ++run.count == best.leaf->count && best.leaf->is_whole && !best.leaf->has_odd_values;
    }
  }

  // Below the last compaction, a span is complete only if some leaf covers it.
  void FindUncoveredSpans() {
    const Revision uncompacted{compacted_ + 1, 0};
    const bool found_end =
        !merged_.runs.empty() && searched_.back().first <= merged_.runs.back().last;
    if (end_is_intact_ && !found_end) searched_.pop_back();
    std::ranges::sort(covered_, {}, &RevisionSpan::first);
    auto cover = covered_.begin();
    Revision reached;
    for (const SearchedSpan& span : searched_) {
      const Revision end = std::min(span.until, uncompacted);
      reached =
          std::max(reached, span.until.main == span.first.main ? span.first : span.needed_from);
      while (reached < end) {
        const Revision next = cover == covered_.end() ? end : std::min(end, cover->first);
        // The next revision may follow directly on the last record of a leaf.
        const bool follows = reached != span.needed_from && next == Revision{reached.main + 1, 0};
        if (reached < next && !(follows && reached.sub > 0))
          merged_.holes.push_back({reached, next});
        if (next == end) break;
        reached = std::max(reached, (cover++)->until);
      }
    }
  }

  void FindHoles() {
    FindUncoveredSpans();
    Revision last{1, 0};
    for (const RecordRun& run : merged_.runs) {
      if (Skips(last, run.first, run.starts_with_bump)) {
        const Revision first = last.main == run.first.main
                                   ? After(last)
                                   : Revision{std::max(last.main, compacted_) + 1, 0};
        if (!merged_.holes.empty() && merged_.holes.back().until == first) {
          merged_.holes.back().until = run.first;
        } else {
          merged_.holes.push_back({first, run.first});
        }
      } else if (last.main < run.first.main && continuations_.contains(After(last))) {
        merged_.holes.push_back({After(last), {last.main + 1, 0}});
      }
      last = run.last;
    }
    if (continuations_.contains(After(last))) {
      merged_.holes.push_back({After(last), {last.main + 1, 0}});
    }
    for (const Revision& lost : lost_values_) {
      if (lost.main <= compacted_ || lost > last) merged_.holes.push_back({lost, After(lost)});
    }
    std::ranges::sort(merged_.holes, {}, &RevisionSpan::first);
  }

  const ReadableFile& file_;
  const bolt::Meta& meta_;
  const PageScan& scan_;
  const std::uint64_t compacted_;

  std::vector<SearchedSpan> searched_;  // ascending; the last one has no end
  bool end_is_intact_ = false;
  Revision lowest_broken_ = kNoEnd;
  std::set<std::uint64_t> tree_pages_;     // that the newest tree points to in the searched spans
  std::set<Revision> odd_values_;          // that the newest tree holds with little trust
  std::set<std::uint64_t> current_pages_;  // of older trees that had finished the last compaction
  std::set<Revision> continuations_;       // first records of lost leaves, inside a revision
  std::vector<RevisionSpan> covered_;
  std::vector<Revision> leaf_firsts_;  // of the leaves that the copies are from
  std::vector<Revision> leaf_lasts_;
  std::vector<RecordCopy> copies_;
  std::vector<Revision> lost_values_;      // of which only stale copies exist
  std::set<std::uint64_t> written_later_;  // hashes of keys with a record after the compaction
  MergedKeys merged_;
};

}  // namespace

Result<MergedKeys> MergeKeys(const ReadableFile& file, const bolt::Meta& meta, const PageScan& scan,
                             std::span<const KeyTree> trees, std::uint64_t compacted) {
  return KeyMerger(file, meta, scan, compacted).Merge(trees);
}

}  // namespace rescue::etcd
