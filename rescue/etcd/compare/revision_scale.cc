#include "rescue/etcd/compare/revision_scale.h"

#include <ranges>

#include "rescue/etcd/mvcc/bump.h"

namespace rescue::etcd {

void GapFinder::Add(std::uint64_t revision) {
  if (revision == 0) return;
  auto& [lowest, highest] =
      used_.try_emplace(revision / kRevisionUnit, revision, revision).first->second;
  lowest = std::min(lowest, revision);
  highest = std::max(highest, revision);
}

std::vector<RevisionBump> GapFinder::Gaps() const {
  std::vector<RevisionBump> gaps;
  std::uint64_t before = 1;
  for (const auto& [lowest, highest] : used_ | std::views::values) {
    const std::uint64_t size = (lowest - before) / kRevisionUnit * kRevisionUnit;
    if (size > 0 && gaps.size() < kMaxBumps) gaps.push_back({before, before + size});
    before = highest;
  }
  return gaps;
}

}  // namespace rescue::etcd
