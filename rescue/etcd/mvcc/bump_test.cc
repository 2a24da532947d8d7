#include "rescue/etcd/mvcc/bump.h"

#include <catch2/catch_test_macros.hpp>
#include <limits>

namespace rescue::etcd {
namespace {

constexpr std::int64_t kHour = 3600;
constexpr std::int64_t kNewYear2027 = 1'798'761'600;

std::uint64_t Bumped(std::uint64_t latest, const BumpBasis& basis) {
  const std::uint64_t bump = ChooseRevisionBump(latest, basis);
  CHECK(bump > 0);
  CHECK(bump % kRevisionUnit == 0);
  return latest + bump;
}

TEST_CASE("ABackupFromBeforeARescueEndsUpAboveIt") {
  const std::uint64_t first = Bumped(500, {.clock_unit = ClockUnitAt(kNewYear2027)});
  const std::uint64_t seen = first + 1'000'000;
  for (const std::int64_t later : {std::int64_t{0}, kHour, 10'000 * kHour}) {
    const std::uint64_t second =
        Bumped(20, {.clock_unit = ClockUnitAt(kNewYear2027 + later), .predates_rescues = true});
    CHECK(second > seen);
    CHECK(BumpedTerm(1, second) > BumpedTerm(5, first) + 100);
  }
}

TEST_CASE("TheBumpIsAboveAKnownRevisionEvenIfTheClockIsWrong") {
  const std::uint64_t seen = 9'000 * kRevisionUnit + 755;
  CHECK(Bumped(20, {.clock_unit = ClockUnitAt(0), .highest_revision = seen}) >
        seen + kRevisionUnit / 2);
  CHECK(Bumped(seen, {}) == seen + kRevisionUnit);
}

TEST_CASE("NoClockTakesTheRevisionToTheLimit") {
  const std::uint64_t unit = ClockUnitAt(std::numeric_limits<std::int64_t>::max());
  CHECK(Bumped(kRevisionUnit - 1, {.clock_unit = unit, .predates_rescues = true}) < kRevisionLimit);
}

}  // namespace
}  // namespace rescue::etcd
