#include "rescue/etcd/reconstruct/supplement.h"

#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/reconstruct/key_merge.h"
#include "rescue/etcd/reconstruct/root_state.h"

namespace rescue::etcd {
namespace {

struct SupplementTree {
  std::uint64_t compacted = 0;
  Coverage coverage;
};

// Keeps only the leaves of the current tree. They supply records, but never remove the member's.
Result<SupplementTree> KeepCurrentTree(ScannedFile& file) {
  ASSIGN_OR_RETURN(const auto roots, ReadRootPages(file));
  const auto root = std::ranges::find_if(roots, &RootPage::has_meta_page);
  const KeyTree tree = root != roots.end() ? root->keys : KeyTree();
  LinkLeaves(file, {&tree, 1}, tree.root_page);
  std::erase_if(file.scan.leaves, [](const KeyLeaf& it) { return !it.is_linked; });
  ASSIGN_OR_RETURN(Coverage coverage, MeasureCoverage({&file, 1}, tree.scheduled));
  for (KeyLeaf& leaf : file.scan.leaves) {
    leaf.is_linked = leaf.is_gapless = false;
    leaf.compacted = 0;
  }
  file.first_kept = {};
  return SupplementTree{tree.scheduled, std::move(coverage)};
}

// Returns true if no damage that can be seen explains why the two files disagree on this record.
bool IsConflict(const MergedRecord& it, const SupplementTree& other) {
  using enum MergedRecord::InSupplement;
  const std::uint64_t main = it.record.revision.main;
  if (it.in_supplement != kAbsent) return it.in_supplement == kDifferent && it.is_disputed;
  const bool must_be_there =
      main > other.compacted || (it.survived >= other.compacted && !it.record.tombstone);
  return must_be_there && it.trust >= Trust::kLikely && !other.coverage.holes.Contains(main);
}

// One conflict among identical records is a flipped bit, but more may be a fork.
Result<SupplementUse> ProveCommonHistory(const KeyMerge& both, const SupplementTree& other,
                                         SupplementLimits& limits, RevisionSet& suspect) {
  SupplementUse use;
  std::uint64_t before_conflict = 0;
  RETURN_IF_ERROR(both.ForEach(0, other.coverage.highest, [&](const MergedRecord& it) {
    const std::uint64_t main = it.record.revision.main;
    if (IsConflict(it, other) && ++use.conflicts == 1) {
      use.first_conflict = AsText(it.record.key);
      suspect.Add(main, main);
    }
    const bool may_replace_lost =
        it.is_supplied() && !it.record.tombstone &&
        limits.wanted.ContainsAny(main <= other.compacted ? it.record.create_revision : main, main);
    if (may_replace_lost && use.conflicts <= 1 && use.unproven.size() < AffectedKeys::kMaxNames)
      use.unproven.emplace_back(AsText(it.record.key));
    // Both sides of a fork often have the same deletion, or the same bump.
    if (it.in_supplement != MergedRecord::InSupplement::kEqual || it.record.tombstone ||
        it.record.key.empty())
      return;
    use.proven_until = main;
    use.unproven.clear();
    if (use.conflicts == 0) before_conflict = main;
  }));
  if (use.conflicts > 1) use.proven_until = before_conflict;
  limits.last = use.proven_until;
  limits.last_undisputed = before_conflict;
  return use;
}

// Returns true if a record shows that no bump has skipped this revision.
bool PassesWithoutBump(const ScannedFile& file, std::uint64_t revision) {
  const auto follows = [&](const Revision& it) {
    return it.main > revision && it.main - revision < kRevisionUnit / 2;
  };
  return std::ranges::any_of(
      file.scan.leaves, [&](const KeyLeaf& it) { return follows(it.first) || follows(it.last); });
}

}  // namespace

Result<SupplementUse> AdmitSupplement(std::span<ScannedFile> files, std::uint64_t compacted,
                                      bool was_restored, Coverage& coverage) {
  ScannedFile& file = files.back();
  ASSIGN_OR_RETURN(const SupplementTree other, KeepCurrentTree(file));
  file.supplement = SupplementLimits{.wanted = coverage.holes};
  ASSIGN_OR_RETURN(SupplementUse use, ProveCommonHistory(KeyMerge(files, compacted), other,
                                                         *file.supplement, coverage.suspect));
  const std::uint64_t proven = use.proven_until;
  use.is_incomplete = !other.coverage.holes.empty();
  std::erase_if(file.scan.leaves, [&](const KeyLeaf& it) { return it.first.main > proven; });
  // A complete supplement shows every deletion up to there. Only the WAL can show later ones.
  if (!other.coverage.holes.ContainsAny(0, proven)) {
    for (KeyLeaf& leaf : file.scan.leaves) leaf.compacted = proven;
  }
  if (coverage.holes.ContainsAny(0, proven)) coverage.suspect.Add(proven + 1, compacted);

  // What the supplement has compacted is gone from the member too, unless the supplement was
  // compacted later, or after a fork.
  const bool is_bumped = other.coverage.highest > proven + kRevisionUnit / 2 ||
                         (coverage.highest > proven + kRevisionUnit / 2 &&
                          !PassesWithoutBump(files.front(), other.compacted));
  const bool may_have_forked = use.conflicts > 0 || was_restored || is_bumped;
  const bool shares_compaction =
      other.compacted <= compacted && (other.compacted <= proven || !may_have_forked);
  RevisionSet filled;
  filled.Add(shares_compaction ? 0 : other.compacted + 1, proven);
  for (const auto& [first, last] : other.coverage.holes.ranges()) filled.Remove(first, last);
  for (const auto& [first, last] : filled.ranges()) coverage.holes.Remove(first, last);
  return use;
}

}  // namespace rescue::etcd
