#include "rescue/etcd/mvcc/bump.h"

#include <ranges>

namespace rescue::etcd {
namespace {

constexpr std::int64_t kClockEpoch = 1'767'225'600;  // 2026-01-01 00:00 UTC
constexpr std::uint64_t kHourlyUnits = 80'000;
constexpr std::uint64_t kLastClockUnit = 99'000;
// Each further rescue within one hour takes the next unit. This many are allowed for.
constexpr std::uint64_t kRescuesPerHour = 3;

}  // namespace

std::uint64_t ClockUnitAt(std::int64_t seconds) {
  if (seconds < kClockEpoch) return 0;
  const auto hours = static_cast<std::uint64_t>(seconds - kClockEpoch) / 3600;
  if (hours <= kHourlyUnits) return hours;
  return std::min(kHourlyUnits + (hours - kHourlyUnits) / 24, kLastClockUnit);
}

std::uint64_t ChooseRevisionBump(std::uint64_t latest, const BumpBasis& basis) {
  // Rounded, so that the result is at least half a unit above the highest revision.
  const std::uint64_t ahead = basis.highest_revision - std::min(basis.highest_revision, latest);
  const std::uint64_t above_seen = (ahead + kRevisionUnit / 2) / kRevisionUnit + 1;
  const std::uint64_t unit = latest / kRevisionUnit;
  const std::uint64_t lowest = basis.clock_unit + (basis.predates_rescues ? kRescuesPerHour : 0);
  const std::uint64_t up_to_clock = lowest - std::min(lowest, unit);
  return std::max(above_seen, up_to_clock) * kRevisionUnit;
}

std::uint64_t BumpedTerm(std::uint64_t term, std::uint64_t revision) {
  return std::max(term + kTermUnit, std::min(revision, kRevisionLimit) / kRevisionUnit * kTermUnit);
}

std::uint64_t LastEntryBeforeRescue(const raftlog::Log& log) {
  std::uint64_t next_term = log.hard_state ? log.hard_state->term : 0;
  for (const raftlog::EntryRef& entry : log.entries | std::views::reverse) {
    if (next_term >= entry.term + kTermUnit) return entry.index;
    next_term = entry.term;
  }
  return 0;
}

}  // namespace rescue::etcd
