// The ways to get one member's data back, in one order for every interface. Pure.
#pragma once

#include "rescue/etcd/compare/parting.h"

namespace rescue::etcd {

// The best strategy that needs only the member's own files.
struct OwnRepair {
  std::string loss = {};      // of those files; empty if there is none
  bool has_gaps = false;      // The loss is not just that of the newest writes.
  std::string supplied = {};  // what it takes from another source, if it is a merge
};

// A backup, or another member's database.
struct OtherSource {
  std::string label;
  bool is_member = false;
  bool is_superseded = false;  // by a later backup
  bool replays_wal = false;    // The member's WAL continues it.
  std::string loss = {};       // of the member's data; empty if there is none
  std::optional<Parting> parting =
      {};                            // with the member first; absent if that has no readable keys
  std::uint64_t later_requests = 0;  // in the member's WAL, which may have written
  // The repair with its records, if that loses less than the one without.
  std::optional<OwnRepair> merge = {};
};

struct WayOut {
  enum class Kind { kRepair, kRepairOnBase, kRestore, kMerge };

  Kind kind = Kind::kRepair;
  std::string source = {};  // OtherSource::label
  std::string loss = {};    // what follows "loses"
  bool loses_own_writes = false;
  bool gives_up_objects = false;    // which the member is known to have
  bool lacks_saved_writes = false;  // which a backup has, or may have
  bool has_gaps = false;            // as in OwnRepair
  bool is_related = true;           // It is known to have a common past with the member.
  Fact is_member_ahead = {};        // of the source
  std::string supplied = {};        // as in OwnRepair
};

std::string_view Name(WayOut::Kind kind);

// Returns the ways, best first: one that gives up none of the member's objects, then one that has
// every write of the backups, then one that loses nothing at all. Among equals, the repair comes
// first, because it changes least, and a merge before it. `repair` is absent if none is possible.
std::vector<WayOut> ListWaysOut(const std::optional<OwnRepair>& repair,
                                std::span<const OtherSource> sources);

}  // namespace rescue::etcd
