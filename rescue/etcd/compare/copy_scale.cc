#include "rescue/etcd/compare/copy_scale.h"

#include <ranges>

#include "rescue/etcd/mvcc/bump.h"

namespace rescue::etcd {
namespace {

RevisionScale WithoutWholeUnits(const Copy& copy) {
  if (copy.keys && copy.keys->revision >= copy.revision) return {copy.keys->gaps};
  GapFinder gaps;
  gaps.Add(copy.revision);
  for (const std::uint64_t revision : copy.samples | std::views::keys) gaps.Add(revision);
  for (const RevisionBump& bump : copy.bumps) gaps.Add(bump.to);
  return {gaps.Gaps()};
}

// A copy that has gone past a bump may have it too, unless it has writes at the skipped revisions.
bool MayHaveBump(const Copy& copy, const RevisionBump& bump) {
  if (compat::Contains(copy.bumps, bump.to, &RevisionBump::to)) return true;
  const bool is_in_other_bump = std::ranges::any_of(copy.bumps, [&](const RevisionBump& own) {
    return own.from < bump.to && bump.from < own.to;
  });
  const auto sample = copy.samples.upper_bound(bump.from);
  const bool has_write_in_gap = sample != copy.samples.end() && sample->first <= bump.to;
  return copy.revision >= bump.to && !is_in_other_bump && !has_write_in_gap;
}

}  // namespace

bool AreInOneUnit(const Copy& a, const Copy& b) {
  return std::max(a.revision, b.revision) - std::min(a.revision, b.revision) < kRevisionUnit / 2;
}

RevisionScale ScaleBeside(const Copy& copy, const Copy& other) {
  RevisionScale scale = WithoutWholeUnits(copy);
  // A cluster may also reach the next unit by writing.
  if (other.has_backend && AreInOneUnit(copy, other) &&
      copy.revision - scale.NumberOf(copy.revision) !=
          other.revision - WithoutWholeUnits(other).NumberOf(other.revision)) {
    scale.skipped.clear();
  }
  for (const RevisionBump& bump : copy.bumps) {
    const std::uint64_t rest = Excess(bump.to, bump.from) % kRevisionUnit;
    if (rest != 0 && !MayHaveBump(other, bump)) scale.skipped.push_back({bump.to - rest, bump.to});
  }
  return scale;
}

bool HasOwnBump(const Copy& copy, const Copy& other) {
  if (!other.has_backend) return false;
  // A database that has fallen behind its WAL may be from before a bump that both have.
  if (!other.damage.empty() && other.last_term + kTermUnit > copy.last_term &&
      other.last_term >= kTermUnit) {
    return false;
  }
  const auto is_own = [&](const RevisionBump& bump) { return !MayHaveBump(other, bump); };
  const auto is_beyond = [&](const RevisionBump& gap) { return gap.to > other.revision; };
  return std::ranges::any_of(copy.bumps, is_own) ||
         (!AreInOneUnit(copy, other) &&
          std::ranges::any_of(WithoutWholeUnits(copy).skipped, is_beyond));
}

// A running member shows no bump, and a compaction removes the record of each bump but the last.
bool MayHideBumpAfter(const Copy& copy, const RevisionScale& scale, std::uint64_t number) {
  return copy.is_running || std::ranges::any_of(copy.bumps, [&](const RevisionBump& bump) {
           return scale.NumberOf(bump.to) > number;
         });
}

}  // namespace rescue::etcd
