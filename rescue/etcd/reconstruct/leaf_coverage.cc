#include "rescue/etcd/reconstruct/leaf_coverage.h"

#include <ranges>

#include "rescue/etcd/mvcc/raft_request.h"

namespace rescue::etcd {
namespace {

constexpr Revision kFirstWrite{2, 0};  // An empty key space is at revision 1.
constexpr Revision kAfterAllWrites{~std::uint64_t{0}, 0};
// A deletion or a branch names a revision only once. This far above every put, it is corrupt.
constexpr std::uint64_t kMaxLeadOverPuts = 100'000;

Revision NextAfter(const Revision& revision) { return {revision.main, revision.sub + 1}; }

// bbolt stores the first key of each page in its parent.
KeyLeaf* FindFittingLeaf(PageScan& scan, const KeyBranch::Child& child, const Revision& until) {
  KeyLeaf* const leaf = scan.FindLeaf(child.page);
  const bool fits =
      leaf != nullptr && leaf->is_whole && leaf->first == child.first && leaf->last < until;
  return fits ? leaf : nullptr;
}

const KeyBranch* FindFittingBranch(const PageScan& scan, const KeyBranch::Child& child,
                                   const Revision& until) {
  const KeyBranch* const branch = scan.FindBranch(child.page);
  const bool fits = branch != nullptr && branch->children.front().first == child.first &&
                    branch->children.back().first < until;
  return fits ? branch : nullptr;
}

// Returns the root of a tree as if it had a parent.
std::optional<KeyBranch::Child> RootOfTree(PageScan& scan, std::uint64_t page) {
  if (const KeyBranch* const branch = scan.FindBranch(page)) {
    return KeyBranch::Child{branch->children.front().first, page};
  }
  const KeyLeaf* const leaf = scan.FindLeaf(page);
  return leaf != nullptr ? std::optional(KeyBranch::Child{leaf->first, page}) : std::nullopt;
}

class LeafLinker {
 public:
  explicit LeafLinker(ScannedFile& file) : file_(file), scan_(file.scan) {
    for (KeyLeaf& leaf : scan_.leaves) {
      leaf.is_gapless = leaf.is_whole;
      leaf.until = NextAfter(leaf.last);
      if (!leaf.is_whole) continue;
      firsts_.push_back(leaf.first);
      if (!leaf.is_dense()) sparse_firsts_.push_back(leaf.first);
    }
    std::ranges::sort(firsts_);
    std::ranges::sort(sparse_firsts_);
  }

  void LinkNeighbours() {
    for (const KeyBranch& branch : scan_.branches) {
      for (std::size_t i = 1; i < branch.children.size(); ++i) {
        const Revision& next = branch.children[i].first;
        KeyLeaf* const leaf = FindFittingLeaf(scan_, branch.children[i - 1], next);
        if (leaf != nullptr) leaf->until = std::max(leaf->until, next);
      }
    }
  }

  void LinkTree(const KeyTree& tree) {
    const auto root = RootOfTree(scan_, tree.root_page);
    if (!root || IsFormerSubtree(*root)) return;
    // No compaction has removed the revisions before this page, so it is not the root.
    if (root->first.main > std::max(tree.scheduled + 1, kFirstWrite.main)) return;
    const bool is_leaf = scan_.FindBranch(root->page) == nullptr;
    if (is_leaf && MayHideLeaves(kFirstWrite, root->first)) return;
    std::size_t leaves = 0;
    ForEachLeaf(*root, [&](KeyLeaf& leaf, const Revision& until) {
      ++leaves;
      leaf.compacted = std::max(leaf.compacted, tree.finished);
      // After the last leaf of a branch, this also relies on the branch being up to date.
      if (until != kAfterAllWrites && !MayHideLeaves(leaf.until, until)) {
        leaf.until = std::max(leaf.until, until);
      }
    });
    constexpr std::size_t kMaxShrinking = 4;
    if (CountBetween(firsts_, kFirstWrite, root->first) <= kMaxShrinking * leaves &&
        CountBetween(sparse_firsts_, kFirstWrite, root->first) < 2) {
      file_.first_kept = std::max(file_.first_kept, root->first);
    }
  }

  void MarkOpenedTree(std::uint64_t root_page) {
    const auto root = RootOfTree(scan_, root_page);
    if (root) ForEachLeaf(*root, [](KeyLeaf& leaf, const Revision&) { leaf.is_linked = true; });
  }

  // If etcd has started from a stale tree, it has gone on at the compacted revision. The jump that
  // this leaves in the tree is no proof of a compaction.
  void DistrustJumpsTo(std::uint64_t main) {
    const Revision target{main, 0};
    for (KeyLeaf& leaf : scan_.leaves) {
      if (leaf.after_skip == main && MayHideLeaves({leaf.before_skip + 1, 0}, target)) {
        leaf.is_gapless = false;
      }
      if (leaf.until == target && MayHideLeaves(NextAfter(leaf.last), target)) {
        leaf.until = NextAfter(leaf.last);
      }
    }
  }

 private:
  static std::size_t CountBetween(std::span<const Revision> sorted, const Revision& first,
                                  const Revision& until) {
    if (until <= first) return 0;
    return static_cast<std::size_t>(std::ranges::lower_bound(sorted, until) -
                                    std::ranges::lower_bound(sorted, first));
  }

  // The history that a compaction frees is in dense leaves. Sparse ones have survived a compaction,
  // so they usually hold live keys.
  bool MayHideLeaves(const Revision& first, const Revision& until) const {
    const std::size_t inside = CountBetween(firsts_, first, until);
    return CountBetween(sparse_firsts_, first, until) >= 2 ||
           (inside >= 4 && 2 * inside >= firsts_.size());
  }

  // The page of a tree's root may still hold a branch from further down.
  bool IsFormerSubtree(const KeyBranch::Child& root) const {
    return std::ranges::any_of(scan_.branches, [&](const KeyBranch& branch) {
      const auto child =
          std::ranges::lower_bound(branch.children, root.first, {}, &KeyBranch::Child::first);
      if (child == branch.children.begin() || child == branch.children.end() ||
          child->first != root.first) {
        return false;
      }
      return std::ranges::any_of(branch.children, [&](const KeyBranch::Child& it) {
        return FindFittingBranch(scan_, it, kAfterAllWrites) != nullptr;
      });
    });
  }

  void ForEachLeaf(const KeyBranch::Child& root,
                   const std::function<void(KeyLeaf&, const Revision& until)>& visit) {
    std::vector<std::pair<KeyBranch::Child, Revision>> pending = {{root, kAfterAllWrites}};
    std::set<std::uint64_t> seen;  // A corrupt tree may contain a cycle.
    while (!pending.empty()) {
      const auto [child, until] = pending.back();
      pending.pop_back();
      if (KeyLeaf* const leaf = FindFittingLeaf(scan_, child, until)) visit(*leaf, until);
      const KeyBranch* const branch = FindFittingBranch(scan_, child, until);
      if (branch == nullptr || !seen.insert(child.page).second) continue;
      Revision next = until;
      for (const KeyBranch::Child& it : branch->children | std::views::reverse) {
        pending.emplace_back(it, std::exchange(next, it.first));
      }
    }
  }

  ScannedFile& file_;
  PageScan& scan_;
  std::vector<Revision> firsts_;  // of the whole leaves, ascending
  std::vector<Revision> sparse_firsts_;
};

class CoverageMeter {
 public:
  CoverageMeter(std::span<const ScannedFile> files, std::uint64_t compacted)
      : files_(files), uncompacted_{compacted + 1, 0} {
    coverage_.highest = std::max<std::uint64_t>(compacted, 1);
  }

  Result<Coverage> Measure() {
    FindHighest();
    for (const ScannedFile& file : files_) {
      covered_.emplace_back(kFirstWrite, std::min(file.first_kept, uncompacted_));
      for (const KeyLeaf& leaf : file.scan.leaves) RETURN_IF_ERROR(AddLeafSpans(file, leaf));
    }
    JoinSpans();
    FindHolesBetweenSpans();
    // Only a branch shows that a lost leaf held the rest of a transaction.
    for (const ScannedFile& file : files_) {
      for (const KeyBranch& branch : file.scan.branches) {
        for (const KeyBranch::Child& child : branch.children) AddHoleUnlessCovered(child.first);
      }
    }
    return std::move(coverage_);
  }

 private:
  void FindHighest() {
    std::uint64_t limit = coverage_.highest;
    for (const ScannedFile& file : files_) limit = std::max(limit, file.scan.highest_put);
    limit = limit == 1 ? kLargestRevision : limit + kMaxLeadOverPuts;
    const auto raise = [&](const Revision& revision) {
      if (revision.main <= limit) coverage_.highest = std::max(coverage_.highest, revision.main);
    };
    for (const ScannedFile& file : files_) {
      raise({file.scan.highest_put, 0});
      for (const KeyBranch& branch : file.scan.branches) raise(branch.children.back().first);
      for (const KeyLeaf& leaf : file.scan.leaves) {
        raise(leaf.last);
        if (leaf.starts_with_bump) bumps_.insert(leaf.first);
      }
    }
  }

  // Notes that no record is missing from `first` up to `until`, as far as a compaction explains it.
  void AddEmptySpan(const Revision& first, const Revision& until, bool ends_at_bump) {
    covered_.emplace_back(first, ends_at_bump ? until : std::min(until, uncompacted_));
  }

  Status AddLeafSpans(const ScannedFile& file, const KeyLeaf& leaf) {
    if (leaf.has_suspects) coverage_.suspect.Add(leaf.first.main, leaf.last.main);
    if (leaf.is_gapless && (leaf.is_dense() || leaf.after_skip < uncompacted_.main)) {
      const Revision end =
          bumps_.contains(leaf.until) ? leaf.until : std::min(leaf.until, uncompacted_);
      covered_.emplace_back(leaf.first, std::max(NextAfter(leaf.last), end));
      return {};
    }
    ASSIGN_OR_RETURN(const LeafContent content,
                     RecallKeyLeaf(*file.file, file.meta.page_size, leaf));
    Revision previous;
    for (const auto& [record, trust, follows_previous] : content.records) {
      const bool is_jump =
          leaf.is_whole && !leaf.is_gapless && record.revision.main == leaf.after_skip;
      if (follows_previous && !is_jump) {
        AddEmptySpan(NextAfter(previous), record.revision, record.key.empty());
      }
      previous = record.revision;
      if (trust == Trust::kCorrupt) {
        corrupt_.push_back(record.revision);
      } else {
        covered_.emplace_back(record.revision, NextAfter(record.revision));
      }
    }
    AddEmptySpan(NextAfter(leaf.last), leaf.until, bumps_.contains(leaf.until));
    return {};
  }

  void JoinSpans() {
    std::ranges::sort(covered_);
    std::vector<Span> joined;
    for (const auto& [first, until] : covered_) {
      if (until <= first) continue;
      if (joined.empty() || joined.back().second < first) joined.emplace_back(first, until);
      joined.back().second = std::max(joined.back().second, until);
    }
    covered_ = std::move(joined);
  }

  void FindHolesBetweenSpans() {
    Revision reached = kFirstWrite;
    const auto add_hole_until = [&](const Revision& next) {
      // A revision is taken to be complete if nothing shows that it had more records.
      const std::uint64_t first = reached.sub == 0 ? reached.main : reached.main + 1;
      const std::uint64_t last = next.sub == 0 ? next.main - 1 : next.main;
      if (reached < next)
        coverage_.holes.Add(std::min(first, next.main), std::min(last, coverage_.highest));
    };
    for (const auto& [first, until] : covered_) {
      add_hole_until(first);
      reached = until;
    }
    add_hole_until({coverage_.highest + 1, 0});
    for (const Revision& revision : corrupt_) AddHoleUnlessCovered(revision);
  }

  void AddHoleUnlessCovered(const Revision& revision) {
    const auto span = std::ranges::upper_bound(covered_, revision, {}, &Span::second);
    const bool is_covered = span != covered_.end() && span->first <= revision;
    if (!is_covered && revision.main <= coverage_.highest) {
      coverage_.holes.Add(revision.main, revision.main);
    }
  }

  using Span = std::pair<Revision, Revision>;  // The second one is exclusive.

  std::span<const ScannedFile> files_;
  const Revision uncompacted_;
  std::set<Revision> bumps_;  // at the start of a leaf
  std::vector<Span> covered_;
  std::vector<Revision> corrupt_;
  Coverage coverage_;
};

}  // namespace

void LinkLeaves(ScannedFile& file, std::span<const KeyTree> trees, std::uint64_t opened) {
  LeafLinker linker(file);
  linker.LinkNeighbours();
  linker.MarkOpenedTree(opened);
  for (const KeyTree& tree : trees) linker.LinkTree(tree);
  for (const KeyTree& tree : trees) {
    linker.DistrustJumpsTo(tree.finished + 1);
    if (tree.scheduled != tree.finished) linker.DistrustJumpsTo(tree.scheduled + 1);
  }
}

std::optional<std::uint64_t> FindLastRevision(PageScan& scan, const KeyTree& tree) {
  auto child = RootOfTree(scan, tree.root_page);
  for (int depth = 0; child && depth < bolt::kMaxTreeDepth; ++depth) {
    if (const KeyLeaf* const leaf = FindFittingLeaf(scan, *child, kAfterAllWrites)) {
      return std::max(leaf->last.main, tree.scheduled);
    }
    const KeyBranch* const branch = FindFittingBranch(scan, *child, kAfterAllWrites);
    child = branch != nullptr ? std::optional(branch->children.back()) : std::nullopt;
  }
  return std::nullopt;
}

Result<Coverage> MeasureCoverage(std::span<const ScannedFile> files, std::uint64_t compacted) {
  return CoverageMeter(files, compacted).Measure();
}

}  // namespace rescue::etcd
