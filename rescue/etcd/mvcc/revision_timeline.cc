#include "rescue/etcd/mvcc/revision_timeline.h"

#include <ranges>

namespace rescue::etcd {

RevisionTimeline::RevisionTimeline(std::span<const WalRequest> window) {
  for (const WalRequest& it : window | std::views::reverse) {
    if (!it.request.MayWrite()) without_write_.push_back(it.entry.index);
  }
}

void RevisionTimeline::AddWrite(std::uint64_t index, std::uint64_t revision) {
  known_.try_emplace(index - 1, revision - 1);
  known_[index] = revision;
}

std::uint64_t RevisionTimeline::CountPossibleWrites(std::uint64_t after,
                                                    std::uint64_t through) const {
  const auto others = std::ranges::upper_bound(without_write_, through) -
                      std::ranges::upper_bound(without_write_, after);
  return through - after - static_cast<std::uint64_t>(others);
}

RevisionRange RevisionTimeline::At(std::uint64_t index) const {
  // The revision never falls, and each entry raises it by one at most.
  RevisionRange ordered;
  RevisionRange counted;
  if (const auto after = known_.upper_bound(index); after != known_.begin()) {
    const auto& [before, revision] = *std::prev(after);
    ordered.lowest = revision;
    counted.highest = revision + CountPossibleWrites(before, index);
  }
  if (const auto next = known_.lower_bound(index); next != known_.end()) {
    const auto& [later, revision] = *next;
    ordered.highest = revision;
    counted.lowest = revision - std::min(revision, CountPossibleWrites(index, later));
  }
  // A revision bump is the exception, and it has no entry.
  if (counted.lowest > counted.highest) return ordered;
  return {std::max(ordered.lowest, counted.lowest), std::min(ordered.highest, counted.highest)};
}

}  // namespace rescue::etcd
