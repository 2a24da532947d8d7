// The ways to get one member's data back, in one order for every interface. Pure.
//
// Ways of one history are weighed by their results: the newest write of a key in any of them counts
// as right, and each result that differs has that key wrong. What no copy has is lost by all of
// them alike. So either this count bounds the loss of every way, or no way has a bound in objects.
#pragma once

#include "rescue/etcd/compare/lineage.h"
#include "rescue/etcd/plan/facts.h"

namespace rescue::etcd {

struct WayOut {
  enum class Kind { kMerge, kRepair, kRestore };

  Kind kind;
  std::string source;  // a backup or another member; empty for the member's own data
  PlanFacts facts;
  std::shared_ptr<const KeyIndex> keys = {};  // of its result; null if it is not weighed

  // Of a restore:
  std::optional<Parting> parting = {};  // with the member first; absent if that has no keys
  LineageVerdict lineage = {};          // of the member, with the backup as the witness
  bool is_other_history = false;
  bool is_foreign = false;  // The backup is another cluster's, so its keys are no loss.
  // The member has lost data, and has since got fewer objects than it has lost.
  bool outweighs_member = false;
  bool is_superseded = false;        // by a later backup
  bool has_later_writes = false;     // The member's WAL adds every write after `keys`.
  std::uint64_t later_requests = 0;  // in that WAL, which may have written

  // Set by RankWays:
  std::optional<KeySet> wrong = {};  // the objects that it lacks or has wrong, if it was weighed
  std::uint64_t wrong_heartbeats = 0;
  std::map<std::string, OwnPart> only_in_backups = {};  // by their labels
  bool is_unbounded = false;
  bool is_best = false;  // No way is, if the operator has to choose.

  bool replays_wal() const { return facts.kept.source == Kept::Source::kBackupAndWal; }
  bool loses_own_writes() const { return !facts.loss.none(); }
  // Whether it lacks writes that a backup has, or may have.
  bool lacks_saved_writes() const;
  // Whether a restore drops objects of the member, and was not weighed against a repair.
  bool gives_up_objects() const;
  // Whether the backup's keys are no loss to this member.
  bool is_ruled_out() const { return is_foreign || lineage.is_abandoned(); }
  bool is_related() const {
    return kind != Kind::kRestore || replays_wal() || (parting && parting->has_common_past);
  }
  Fact is_member_ahead() const;
};

std::string_view Name(WayOut::Kind kind);

// Returns the ways, best first. Among equals, a merge comes before the repair, and that before a
// restore, which changes most.
std::vector<WayOut> RankWays(std::vector<WayOut> ways);

}  // namespace rescue::etcd
