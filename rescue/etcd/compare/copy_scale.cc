#include "rescue/etcd/compare/copy_scale.h"

#include <ranges>

#include "rescue/etcd/compare/log_match.h"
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

// A running member shows no bump. But the writes that were only in its WAL were applied after the
// bump, so their distance from the same writes in `other` is its size. To rule out a coincidence,
// that distance must be round, longer than the Raft log, and free of records.
std::optional<RevisionBump> FindBumpByShiftedWrite(const Copy& copy, const Copy& other) {
  constexpr std::uint64_t kRound = 1000;
  if (!copy.is_running || !copy.keys || !other.keys || copy.last_index == 0 ||
      Excess(copy.revision, other.revision) <= copy.last_index) {
    return std::nullopt;
  }
  std::uint64_t size = 0;
  std::uint64_t last_before = 1;
  std::uint64_t first_after = copy.revision;
  ForEachKeyOfBoth(*copy.keys, *other.keys, [&](KeyVersions own, KeyVersions theirs) {
    if (own.empty()) return;
    for (const auto revision : std::array<std::uint64_t, 2>{own[0].created, own[0].modified}) {
      if (revision <= other.keys->revision) {
        last_before = std::max(last_before, revision);
      } else {
        first_after = std::min(first_after, revision);
      }
    }
    if (theirs.empty() || own[0].version != theirs[0].version || own[0].value != theirs[0].value)
      return;
    const std::uint64_t shift = Excess(own[0].modified, theirs[0].modified);
    if (shift > copy.last_index && shift % kRound == 0) size = shift;
  });
  const std::uint64_t gap = Excess(first_after, last_before);
  if (size == 0 || gap <= size || gap >= kRevisionUnit) return std::nullopt;
  return RevisionBump{last_before, last_before + size};
}

// Whether their revisions are too close for a bump by kRevisionUnit to lie between them.
bool AreInOneUnit(const Copy& a, const Copy& b) {
  return std::max(a.revision, b.revision) - std::min(a.revision, b.revision) < kRevisionUnit / 2;
}

}  // namespace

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
  if (const auto bump = copy.bumps.empty() ? FindBumpByShiftedWrite(copy, other) : std::nullopt)
    scale.skipped.push_back(*bump);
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
bool WasEverRestored(const Copy& copy, const RevisionScale& scale) {
  return copy.origin == LogOrigin::kRestore ||
         (copy.origin == LogOrigin::kUnknown && LastEntryOf(copy) != 0 &&
          scale.NumberOf(copy.revision) > LastEntryOf(copy) + 1);
}

bool MayHideBumpAfter(const Copy& copy, const RevisionScale& scale, std::uint64_t number) {
  return copy.is_running || std::ranges::any_of(copy.bumps, [&](const RevisionBump& bump) {
           return scale.NumberOf(bump.to) > number;
         });
}

}  // namespace rescue::etcd
