// What a compaction, or the clearing of alarms, does about the WAL entries that the database has not
// applied yet.
//
// etcd applies them at its next start, on a database without history or without an alarm. Each must
// still have the result that its client was told:
//  - a request that NOSPACE rejected loses its content, and so does one that sets a cleared alarm;
//  - after a compaction, a transaction that reads an old revision reads the newest one instead;
//  - if only etcd can tell what an alarm did to a request, as always with CORRUPT, the alarms stay in
//    the database, and etcd clears them after it has applied that request.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct TailChange {
  bool compacts = false;
  bool clears_corrupt = false;
};

struct CompactionTail {
  std::map<std::uint64_t, Bytes> replaced;  // the new data of entries, by index
  std::uint64_t rejected = 0;               // requests that NOSPACE rejected
  std::uint64_t writes = 0;                 // other requests that may take a revision
  std::uint64_t write_bytes = 0;            // of those that may add data
  std::uint64_t compacts_to = 0;            // the highest compaction after the last write
  bool needs_alarm = false;                 // the third case above
  std::vector<Alarm> alarms;                // to be cleared, and set after the last entry
};

// Returns the alarms that were set at the consistent index, but are gone from the database. etcd 3.4
// stores the end of an alarm without advancing that index.
std::vector<Alarm> AlarmsClearedAhead(const Findings& findings);

// Examines the entries after the consistent index, up to `through`. NOSPACE is always cleared.
Result<CompactionTail> ExamineTail(const FileView& data, const Findings& findings,
                                   std::uint64_t through, const TailChange& change);

// Returns requests that clear the alarms. The WAL needs them even if the database has no alarm: a later
// rebuild from the WAL would otherwise reject every write after the alarm.
std::vector<Bytes> DisarmRequests(const CompactionTail& tail);

// Returns requests that make etcd compact what the tail writes on top of `revision`. Only etcd knows
// how many of the writes succeed, so there is one for each possible last revision, the highest
// first. etcd rejects all but the right one, as a future or a compacted revision.
std::vector<Bytes> CompactionRequests(const CompactionTail& tail, std::uint64_t revision);

}  // namespace rescue::etcd
