#include "rescue/etcd/compare/parting.h"

#include "rescue/etcd/compare/copy_scale.h"
#include "rescue/etcd/compare/log_match.h"
#include "rescue/etcd/mvcc/bump.h"

namespace rescue::etcd {
namespace {

// Entries that write nothing, such as those with which members start.
constexpr std::uint64_t kEntriesOfStart = 32;

// One copy of a pair. Its revisions are numbers of its scale.
struct PairSide {
  PairSide(const Copy& own, const Copy& other)
      : copy(own),
        scale(ScaleBeside(own, other)),
        applied(std::max<std::uint64_t>(scale.NumberOf(own.revision), 1)),
        certain(own.keys ? std::max(applied, scale.NumberOf(own.keys->revision)) : applied),
        last(std::max(certain, applied + own.unapplied_writes)) {}

  ScaledKeys keys() const { return {*copy.keys, scale}; }
  // Whether `last` covers all its writes: no entry lies between its database and its WAL.
  bool is_counted() const {
    return copy.terms.empty() || copy.terms.front().first <= copy.consistent_index + 1;
  }
  std::uint64_t applied_index() const {
    return copy.is_running ? copy.last_index : copy.consistent_index;
  }
  // Returns the lowest revision that it can have had after this entry.
  std::uint64_t RevisionAtEntry(std::uint64_t index) const {
    return Excess(applied, std::min(WritesAfterEntry(copy, index), Excess(applied_index(), index)));
  }
  // Returns the highest index at which it can have had this revision.
  std::uint64_t EntryAtRevision(std::uint64_t revision) const {
    return Excess(LastEntryOf(copy), Excess(applied, revision));
  }
  bool was_ever_restored() const { return WasEverRestored(copy, scale); }

  const Copy& copy;
  const RevisionScale scale;
  const std::uint64_t applied;  // the revision of its database
  const std::uint64_t certain;  // with the writes in its WAL that are known to have succeeded
  const std::uint64_t last;     // with all that may have
};

// A sample covers only the first record of a revision, so an equal one counts only before any bump
// that the other copy lacks.
KeyMatch MatchSamples(const PairSide& a, const PairSide& b) {
  std::map<std::uint64_t, std::uint32_t> theirs;
  for (const auto& [revision, checksum] : b.copy.samples)
    theirs[b.scale.NumberOf(revision)] = checksum;
  KeyMatch match;
  for (const auto& [revision, checksum] : a.copy.samples) {
    const std::uint64_t number = a.scale.NumberOf(revision);
    const auto other = theirs.find(number);
    if (other == theirs.end()) continue;
    if (other->second != checksum) {
      if (!match.different) match.different = number;
      if (!match.forked) match.forked = number;
    } else if (b.copy.samples.contains(revision)) {
      if (!match.different) match.shared = number;
      match.agreed = number;
      match.forked.reset();
      ++match.identical;
    }
  }
  return match;
}

// In one history, more entries never hold fewer writes, and each write takes an entry.
bool BreaksOrderOfWrites(const PairSide& a, const PairSide& b) {
  if (a.copy.is_current() && a.applied < b.applied && b.copy.damage.empty()) return true;
  if (!a.copy.damage.empty() || !a.copy.has_backend || a.copy.consistent_index == 0 ||
      b.applied_index() == 0) {
    return false;
  }
  return Excess(b.applied, a.applied) > Excess(b.applied_index(), a.copy.consistent_index);
}

bool IsSeenToDiffer(const Copy& copy, const Copy& other) {
  return !other.member_name.empty() && compat::Contains(copy.differs_from, other.member_name);
}

// Whether the member that holds `copy` has been a running member of the other copy's cluster.
bool HasRunIn(const Copy& copy, const Copy& other) {
  return HaveCommonUrl(copy.peer_urls, other.partner_urls);
}

// Whether `apply --from` has put `own` in the place of the other copy's cluster. etcdutl repeats a
// cluster's ID, so the ID alone does not rule out that the other copy is a later restore.
bool IsRecordedRestore(const Copy& own, const Copy& other) {
  if (!own.replaced_cluster || !HaveOtherIds(own, other) ||
      other.replaced_cluster == own.cluster_id)
    return false;
  return (own.replaced_cluster == other.cluster_id &&
          (other.origin != LogOrigin::kRestore || other.replaced_cluster)) ||
         (HasRunIn(own, other) && !HasRunIn(other, own));
}

// All evidence about one pair of copies.
class CopyPair {
 public:
  CopyPair(const Copy& a, const Copy& b)
      : a_(a, b),
        b_(b, a),
        has_keys_(a.keys && b.keys),
        logs_(MatchLogs(a, b)),
        match_(has_keys_ ? MatchKeys(a_.keys(), b_.keys()) : MatchSamples(a_, b_)) {}

  Parting Conclude() && {
    AddHashes();
    const bool has_forked = FindFork();
    AddLogs();
    parting_.different_number = match_.different;
    parting_.has_only_wrong_values = match_.different && !match_.forked && !match_.has_other_writes;
    parting_.first.is_restore = IsRecordedRestore(a_.copy, b_.copy);
    parting_.second.is_restore = IsRecordedRestore(b_.copy, a_.copy);
    const bool is_recorded = parting_.first.is_restore || parting_.second.is_restore;
    parting_.has_same_backup = !is_recorded && HaveSameBackup();
    parting_.first.may_be_restore = is_recorded ? parting_.first.is_restore : MayBeRestore(a_, b_);
    parting_.second.may_be_restore =
        is_recorded ? parting_.second.is_restore : MayBeRestore(b_, a_);
    if (has_forked) {
      parting_.relation = Relation::kForked;
      parting_.is_explained = parting_.is_explained || has_restore();
    } else if (!has_restore()) {
      FindLag();
    }
    Complete(a_, b_, parting_.first);
    Complete(b_, a_, parting_.second);
    return std::move(parting_);
  }

 private:
  bool has_restore() const {
    return parting_.first.may_be_restore || parting_.second.may_be_restore;
  }

  void RaiseShared(std::uint64_t number) {
    if (!match_.forked || number < *match_.forked) match_.agreed = std::max(match_.agreed, number);
    if (!match_.different || number < *match_.different)
      match_.shared = std::max(match_.shared, number);
  }

  void AddHashes() {
    // A copy that is known to be corrupt has wrong records, and not writes of its own.
    if (!has_keys_ && !match_.forked && (!a_.copy.damage.empty() || !b_.copy.damage.empty())) {
      match_.different.reset();
      match_.shared = match_.agreed;
    }
    if (HaveSameHash(a_.copy, b_.copy).is_yes()) {
      RaiseShared(a_.scale.NumberOf(a_.copy.hash->revision));
      ++match_.identical;
    }
    parting_.has_common_past = match_.has_common_past() || logs_.proven != 0;
  }

  bool FindFork() {
    const Copy& a = a_.copy;
    const Copy& b = b_.copy;
    const auto is_new_beside = [](const Copy& one, const Copy& other) {
      return one.origin == LogOrigin::kBootstrap && other.origin > LogOrigin::kBootstrap;
    };
    parting_.is_explained = logs_.has_left || HasOwnBump(a, b) || HasOwnBump(b, a) ||
                            (logs_.proven == 0 && (is_new_beside(a, b) || is_new_beside(b, a)));
    parting_.differs = match_.different || HaveSameHash(a, b).is_no() || IsSeenToDiffer(a, b) ||
                       IsSeenToDiffer(b, a);
    const bool has_parted = parting_.is_explained || logs_.breaks_raft ||
                            BreaksOrderOfWrites(a_, b_) || BreaksOrderOfWrites(b_, a_);
    const bool is_one_log = logs_.proven != 0 && logs_.proven == logs_.apparent;
    parting_.only_differs = parting_.differs && !has_parted && (!match_.forked || is_one_log);
    return has_parted || parting_.differs;
  }

  // Whether the records agree so close to this revision that no fork before it can be hidden.
  bool AgreesUpTo(std::uint64_t number) const {
    if (match_.shared >= number) return true;
    const auto has_history = [&](const PairSide& side) {
      return side.scale.NumberOf(side.copy.compact_revision) <= match_.shared;
    };
    return match_.identical > 0 && has_history(a_) && has_history(b_);
  }

  // Sets the last entry that both have, unless the records contradict it.
  void AddLogs() {
    const auto revision_at = [&](std::uint64_t index) {
      return std::max(a_.RevisionAtEntry(index), b_.RevisionAtEntry(index));
    };
    std::uint64_t entry = logs_.proven;
    const bool has_samples = !a_.copy.entry_samples.empty() && !b_.copy.entry_samples.empty();
    const bool may_be_believed = a_.copy.has_log && b_.copy.has_log && !has_samples &&
                                 (parting_.is_explained ? logs_.has_left : !parting_.differs);
    if (entry == 0 && may_be_believed && AgreesUpTo(revision_at(logs_.apparent)))
      entry = logs_.apparent;
    if (entry == 0) return;
    const std::uint64_t number = revision_at(entry);
    RaiseShared(number);
    if (!match_.different || number < *match_.different) common_entry_ = entry;
  }

  // Whether two members were each restored from one backup, and have never been in one cluster. Their
  // logs then reach the common past at about the same index. A running member shows no more than that.
  bool HaveSameBackup() const {
    const auto begins_there = [&](const PairSide& own, const PairSide& other) {
      const std::uint64_t margin = kEntriesOfStart + Excess(own.applied, match_.agreed);
      return (own.was_ever_restored() || own.copy.is_running) && !HasRunIn(own.copy, other.copy) &&
             own.RevisionAtEntry(0) <= other.applied &&
             own.EntryAtRevision(match_.agreed) <= other.EntryAtRevision(match_.agreed) + margin;
    };
    return HaveOtherIds(a_.copy, b_.copy) && a_.copy.peer_urls != b_.copy.peer_urls &&
           HaveCommonRecords() && begins_there(a_, b_) && begins_there(b_, a_);
  }

  bool SharesLoggedWrite(const PairSide& own) const {
    const std::uint64_t first = own.copy.keys ? own.copy.keys->first_logged : 0;
    return logs_.proven != 0 || (own.copy.has_logged_writes && match_.shared >= own.applied) ||
           (first != 0 && match_.agreed >= own.scale.NumberOf(first));
  }

  // A restore looks like a member that lags, unless the two share an entry or a write from after it.
  bool MayBeRestore(const PairSide& own, const PairSide& other) const {
    const LogOrigin origin = own.copy.origin;
    if (SharesLoggedWrite(own) || parting_.has_same_backup || origin == LogOrigin::kBootstrap ||
        origin == LogOrigin::kRepair || own.last <= 1 || own.copy.cluster_id == 0 ||
        other.copy.cluster_id == 0) {
      return false;
    }
    // Only a restore gives the same data another cluster ID. With the same ID, the other cluster must
    // have had this member before, or the two may have been restored together.
    const bool was_member =
        own.copy.member_id == other.copy.member_id || HasRunIn(own.copy, other.copy);
    const bool has_trace = HaveOtherIds(own.copy, other.copy)
                               ? origin == LogOrigin::kRestore || parting_.has_common_past
                               : origin == LogOrigin::kRestore && was_member;
    return (has_trace && !HasRunIn(other.copy, own.copy)) || HasShorterLog(own, other);
  }

  // etcdutl starts the indexes again, so that the WAL is too short to hold the common past. The
  // estimates include the later entries that wrote nothing, hence the margins.
  bool HasShorterLog(const PairSide& own, const PairSide& other) const {
    if (!own.was_ever_restored() || LastEntryOf(own.copy) == 0) return false;
    // A running member does not show a bump of an unusual size, which takes no entries.
    const bool may_hide_bump = own.copy.is_running && own.EntryAtRevision(match_.agreed) == 0;
    if (may_hide_bump && own.copy.last_term > other.copy.last_term &&
        LastEntryOf(own.copy) >= other.EntryAtRevision(match_.agreed)) {
      return false;
    }
    const std::uint64_t margin =
        other.was_ever_restored() ? Excess(other.applied, match_.agreed) + kEntriesOfStart : 0;
    return other.EntryAtRevision(match_.agreed) > 2 * own.EntryAtRevision(match_.agreed) + margin;
  }

  // Raft's rule: the WAL with the later last term wins, and then the longer one.
  bool IsBehind(const PairSide& own, const PairSide& other) const {
    if (own.copy.is_current() != other.copy.is_current()) return other.copy.is_current();
    if (logs_.conflict) return own.copy.last_term < other.copy.last_term;
    if (own.copy.has_log && other.copy.has_log)
      return LastEntryOf(own.copy) <= LastEntryOf(other.copy);
    return own.certain != other.certain ? own.certain < other.certain : own.last <= other.last;
  }

  // A cluster's first transactions may have written all the records that remain unchanged.
  bool HaveCommonRecords() const {
    return parting_.has_common_past || match_.identical > KeyMatch::kWritesOfAnyCluster;
  }

  // For a pair in which nothing shows a fork.
  void FindLag() {
    const bool is_first_behind = IsBehind(a_, b_);
    const PairSide& behind = is_first_behind ? a_ : b_;
    const PairSide& ahead = is_first_behind ? b_ : a_;
    OwnPart& part = is_first_behind ? parting_.first : parting_.second;
    // The other copy has decided about the end of this WAL, unless it is a mere database.
    const bool is_tail_void =
        ahead.copy.is_current() || (ahead.copy.has_log && behind.copy.has_log);
    const bool has_all_history =
        has_keys_ && behind.copy.keys->gap.empty() && ahead.copy.keys->gap.empty() &&
        match_.identical > 0 &&
        ahead.scale.NumberOf(ahead.copy.keys->history_after) <= match_.shared &&
        behind.certain <= ahead.certain;
    const bool is_proven = (common_entry_ != 0 && common_entry_ == logs_.apparent) ||
                           has_all_history ||
                           (match_.shared >= (has_keys_ ? behind.certain : behind.applied) &&
                            (behind.copy.has_backend || has_keys_) && behind.is_counted());
    if (is_proven) RaiseShared(std::min(behind.certain, ahead.last));
    if (has_keys_) part.keys = FindKeyLoss(behind.keys(), ahead.keys(), match_, is_tail_void);
    const bool is_plausible = has_keys_ && HaveCommonRecords() && part.keys->certain() == 0 &&
                              (part.keys->missing.count == 0 || is_tail_void) &&
                              (part.keys->is_complete || !behind.copy.keys->gap.empty());
    if (!is_proven && !is_plausible) return;
    parting_.relation = Relation::kOneHistory;
    part.only_lags =
        is_tail_void || behind.last == behind.certain || (part.keys && !part.keys->any());
    is_lag_proven_ = is_proven && (is_tail_void || behind.last == behind.certain);
    // The report of a member that serves is only behind because it was made earlier.
    if (ServesInClusterOf(behind.copy, ahead.copy) && !behind.copy.is_running)
      (is_first_behind ? parting_.second : parting_.first).only_lags = true;
  }

  bool ServesInClusterOf(const Copy& own, const Copy& other) const {
    return own.serves && !parting_.is_explained && !logs_.breaks_raft && HasRunIn(own, other) &&
           HasRunIn(other, own);
  }

  // A rescue of the other copy is a fork too, but it gives this one no writes of its own.
  bool MayBeEarlier(const PairSide& own, const PairSide& other, const OwnPart& part) const {
    if (!HaveCommonRecords()) return false;
    if ((parting_.differs && !parting_.has_only_wrong_values) || logs_.breaks_raft) return false;
    if (part.has_same_leader || part.only_lags) return true;
    const bool has_gone_on = own.copy.serves ? part.serves : own.copy.alone;
    return !has_gone_on && !HasOwnBump(own.copy, other.copy) && part.writes.at_least == 0;
  }

  WriteCount CountOwn(const PairSide& own, const PairSide& other) const {
    WriteCount count = WriteCount::Unknown();
    if (own.is_counted()) count.at_most = Excess(own.last, match_.shared);
    if (common_entry_ != 0) {
      const std::uint64_t by_entries = WritesAfterEntry(own.copy, common_entry_);
      count.at_most = std::min(count.at_most.value_or(by_entries), by_entries);
    }
    std::uint64_t maybe_shared = other.is_counted() ? other.last : own.last;
    if (match_.forked) maybe_shared = std::min(maybe_shared, Excess(*match_.forked, 1));
    count.at_least = Excess(own.certain, maybe_shared);
    if (own.copy.keys && MayHideBumpAfter(own.copy, own.scale, maybe_shared)) {
      count.at_least = std::min(count.at_least, CountRevisionsAfter(own.keys(), maybe_shared));
    }
    // After a compaction, two bumps look like one, and a running member may be between the two.
    const auto spans_own = [&](const RevisionBump& bump) {
      return bump.from < own.copy.revision && own.copy.revision < bump.to &&
             (bump.to - bump.from) % kRevisionUnit != 0;
    };
    if (own.copy.is_running && std::ranges::any_of(other.copy.bumps, spans_own)) count.at_least = 0;
    count.at_least = std::min(count.at_least, count.at_most.value_or(count.at_least));
    return count;
  }

  // Whether the entries that only one of them has are no writes.
  bool HaveSameWrites() const {
    const Copy& a = a_.copy;
    const Copy& b = b_.copy;
    return !logs_.conflict && a.has_log && b.has_log && a_.is_counted() && b_.is_counted() &&
           a.consistent_index == b.consistent_index && a.unapplied_writes == b.unapplied_writes;
  }

  // Within one Raft log, the copy that lags has no changes of its own.
  bool HasOwnUsers(const PairSide& own, const PairSide& other, bool only_lags) const {
    const auto& ours = own.copy.keys->auth;
    const auto& theirs = other.copy.keys->auth;
    if (!ours || !theirs || (only_lags && other.copy.has_log)) return false;
    if (ours->revision > theirs->revision) return true;
    // Enabling authentication takes no revision of the users.
    return ours->is_enabled && !theirs->is_enabled &&
           (ours->revision == theirs->revision || !parting_.is_one_history());
  }

  void Complete(const PairSide& own, const PairSide& other, OwnPart& part) const {
    part.total_writes = own.last - 1;
    part.shares_logged_write = SharesLoggedWrite(own);
    part.serves = own.copy.serves && !SkipsWrites(own.copy);
    part.is_overtaken = parting_.has_same_backup || (other.copy.serves && !own.copy.serves);
    part.has_same_leader = own.copy.serves && ServesInClusterOf(other.copy, own.copy);
    if (!is_lag_proven_ || !(part.only_lags || HaveSameWrites()))
      part.writes = CountOwn(own, other);
    // Somewhere there is a difference, or there may be, so neither is known to contain the other.
    const bool is_hidden = parting_.differs && !parting_.is_explained && !has_keys_;
    if (is_hidden && part.writes.none() && part.total_writes > 0)
      part.writes = WriteCount::Unknown();
    if (!has_keys_) return;
    if (!part.keys) {
      part.keys =
          FindKeyLoss(own.keys(), other.keys(), match_, /*is_tail_void=*/part.has_same_leader);
    }
    part.may_be_earlier = MayBeEarlier(own, other, part);
    const bool has_own_writes = !part.is_contained();
    part.has_own_users = HasOwnUsers(own, other, part.only_lags);
    if (has_own_writes && part.keys->may_hide_deletions) part.keys->is_complete = false;
    if (has_own_writes) return;
    // Where a lag is only assumed, the objects that the other copy may have deleted are still named.
    if (part.writes.none() || part.has_same_leader || part.keys->missing.certain() > 0)
      part.keys->unproven += std::exchange(part.keys->missing, {}).count;
    part.keys->unproven += part.keys->changed.count;
    part.keys->changed = part.keys->revived = {};
    part.keys->heartbeats = 0;
  }

  const PairSide a_;
  const PairSide b_;
  const bool has_keys_;
  const LogMatch logs_;
  KeyMatch match_;
  std::uint64_t common_entry_ = 0;  // 0: none is known
  bool is_lag_proven_ = false;
  Parting parting_;
};

// For a pair in which one has no data, or cannot be read.
OwnPart WholeCopy(const Copy& copy, const Copy& other) {
  if (!copy.unreadable.empty()) return {.writes = WriteCount::Unknown()};
  const PairSide side(copy, other);
  const bool is_other_empty = other.unreadable.empty();
  OwnPart part = {.writes = {is_other_empty ? side.applied - 1 : 0, side.last - 1},
                  .total_writes = side.last - 1};
  if (copy.keys && is_other_empty)
    part.keys = FindKeyLoss(side.keys(), {KeyIndex(), RevisionScale()}, {});
  return part;
}

}  // namespace

std::string_view Name(Relation relation) {
  return WordFor(relation, {"unknown", "one-history", "forked"});
}

Relation RelationOf(const KeyMatch& match) {
  if (match.different) return Relation::kForked;
  return match.identical > 0 ? Relation::kOneHistory : Relation::kUnknown;
}

Parting Parting::Reversed() const {
  Parting reversed = *this;
  std::swap(reversed.first, reversed.second);
  return reversed;
}

Parting FindParting(const Copy& first, const Copy& second) {
  if (first.usable() && second.usable()) return CopyPair(first, second).Conclude();
  Parting parting;
  parting.first = WholeCopy(first, second);
  parting.second = WholeCopy(second, first);
  return parting;
}

std::uint64_t CountWrites(const Copy& copy) { return PairSide(copy, Copy()).last - 1; }

Fact HaveSameHash(const Copy& a, const Copy& b) {
  if (!a.hash || !b.hash || a.hash->revision != b.hash->revision ||
      a.hash->compact_revision != b.hash->compact_revision) {
    return Fact::Unknown();
  }
  if (a.hash->hash == b.hash->hash) return Fact::Yes();
  return a.lacks_records() || b.lacks_records() ? Fact::Unknown() : Fact::No();
}

}  // namespace rescue::etcd
