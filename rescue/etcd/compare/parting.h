// Whether two copies have one history, and what each has that the other lacks. This is the one
// comparison for directories, disks, backups, running members and reports. Pure.
//
// The evidence is the keys (key_match.h) and the Raft logs (log_match.h). Without the keys, as in a
// report of an earlier release, a few sampled records and the hashes stand in for them.
//
// A copy that is far behind may share neither its last writes nor a WAL entry with the other. It
// counts as lagging if they have a common past, nothing contradicts that, and the other has all its
// later objects, or is a member that may have deleted them. Its count of writes then still includes
// those that could not be matched.
#pragma once

#include "rescue/etcd/compare/copy.h"
#include "rescue/etcd/compare/key_loss.h"

namespace rescue::etcd {

// A number of writes, as far as it is known. A write is a request that took a revision.
struct WriteCount {
  std::uint64_t at_least = 0;
  std::optional<std::uint64_t> at_most = 0;  // absent if there is no bound

  static WriteCount Unknown() { return {.at_most = std::nullopt}; }
  bool none() const { return at_most == 0U; }
  bool operator==(const WriteCount&) const = default;
};

enum class Relation {
  kUnknown,
  kOneHistory,  // One only lacks the other's newest entries, so they can be members of one cluster.
  kForked,      // by a rescue, a restore, a rollback, a new bootstrap or corruption
};
std::string_view Name(Relation relation);
// For copies that have no Raft log, by their records alone.
Relation RelationOf(const KeyMatch& match);

// What one copy of a pair has that the other lacks.
struct OwnPart {
  WriteCount writes = {};
  std::optional<KeyLoss> keys = {};  // absent unless the keys of both are known
  std::uint64_t total_writes = 0;    // in its whole history
  // The other copy has all its writes, or gets them from their common leader.
  bool only_lags = false;
  // The two have a common past, and nothing shows that this copy has left the other's history.
  bool may_be_earlier = false;
  bool has_own_users = false;  // changes to users, roles or authentication
  // It has traces of a restore that the other copy is not known to continue. That only raises a question.
  bool may_be_restore = false;
  bool is_restore = false;           // Our own record says that it has replaced the other copy.
  bool shares_logged_write = false;  // The other copy has a write that is in this one's WAL.
  bool serves = false;
  bool has_same_leader = false;      // Both serve as members of one cluster.
  bool is_serving_majority = false;  // It is intact, and more members have its history.

  // The other copy has gone on without it, so what that has deleted since is no loss.
  bool is_overtaken = false;

  // Whether the other copy has all its writes. Only verdict.h says whether something is lost.
  bool is_contained() const { return (writes.none() || only_lags) && !has_own_users; }
  // Whether it has objects that the other history has deleted, and is not just an earlier state of that.
  bool counts_deleted() const {
    return keys && keys->deleted.count > 0 && !only_lags && !has_same_leader &&
           (may_be_restore || (!is_overtaken && (serves || writes.at_least > 0)));
  }
};

struct Parting {
  Relation relation = Relation::kUnknown;
  bool is_explained = false;  // by the traces of a rescue or a restore, or by different cluster IDs
  // They have different data at the same point, whether by a fork or by corruption.
  bool differs = false;
  bool only_differs = false;           // and nothing else shows a fork
  bool has_only_wrong_values = false;  // of writes that both have, which shows corruption
  bool has_common_past = false;
  bool has_same_backup =
      false;  // Two members were each restored from it, as clusters of their own.
  std::optional<std::uint64_t> different_number;  // KeyMatch::different
  OwnPart first;
  OwnPart second;

  bool is_one_history() const { return relation == Relation::kOneHistory; }
  Parting Reversed() const;
};

Parting FindParting(const Copy& first, const Copy& second);

// The writes in a copy's whole history, with those that are only in its WAL.
std::uint64_t CountWrites(const Copy& copy);

// Unknown unless the two have hashes of the same revisions.
Fact HaveSameHash(const Copy& a, const Copy& b);

}  // namespace rescue::etcd
