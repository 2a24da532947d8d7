// How far a rescue moves the revision and the Raft term ahead.
//
// Both have to end up above everything that clients have seen, but the data at hand may predate an
// earlier rescue. So the target comes from the clock, which has moved on since then: one unit for each
// hour since the start of 2026.
#pragma once

#include "rescue/etcd/raftlog/log.h"

namespace rescue::etcd {

// A revision bump is a multiple of this, so the last nine digits still count the writes. It is more
// than any cluster writes in the time that may be missing, and the value in etcd's recovery guide.
inline constexpr std::uint64_t kRevisionUnit = 1'000'000'000;
// Revisions stay below this, for clients that keep them in a floating-point number.
inline constexpr std::uint64_t kRevisionLimit = 100'000 * kRevisionUnit;
inline constexpr std::uint64_t kTermUnit = 10'000;

// Converts seconds since 1970. From 2035 on a unit is a day, so that the units last until 2087.
std::uint64_t ClockUnitAt(std::int64_t seconds);

// What is known about the revisions that clients have seen.
struct BumpBasis {
  std::uint64_t clock_unit = 0;
  std::uint64_t highest_revision = 0;  // that anything on this node shows
  // The database is a backup or is rebuilt, so it may lack rescues of the current hour.
  bool predates_rescues = false;
  bool operator==(const BumpBasis&) const = default;
};

// Returns what to add to revision `latest`.
std::uint64_t ChooseRevisionBump(std::uint64_t latest, const BumpBasis& basis);
// The term follows the bumped `revision`, so that it is above that of an earlier rescue, too.
std::uint64_t BumpedTerm(std::uint64_t term, std::uint64_t revision);

// Returns the last entry before the newest bump of the term, or 0 if the WAL shows none.
std::uint64_t LastEntryBeforeRescue(const raftlog::Log& log);

}  // namespace rescue::etcd
