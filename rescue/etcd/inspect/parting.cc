#include "rescue/etcd/inspect/parting.h"

#include "rescue/etcd/inspect/bump.h"

namespace rescue::etcd {
namespace {

// Returns 0 if the WAL does not have that entry.
std::uint64_t TermAt(const Copy& copy, std::uint64_t index) {
  const auto run = std::ranges::find_if(
      copy.terms, [&](const TermRun& it) { return it.first <= index && index <= it.last; });
  return run == copy.terms.end() ? 0 : run->term;
}

// The last entry that it has, in its WAL or in its database.
std::uint64_t LastEntryOf(const Copy& copy) {
  return std::max(copy.last_index, copy.consistent_index);
}

// A copy that has gone past a bump has it too, unless it has writes at the skipped revisions.
bool HasBump(const Copy& copy, const RevisionBump& bump) {
  if (std::ranges::contains(copy.bumps, bump.to, &RevisionBump::to)) return true;
  const bool is_in_other_bump = std::ranges::any_of(copy.bumps, [&](const RevisionBump& own) {
    return own.from < bump.to && bump.from < own.to;
  });
  const auto sample = copy.samples.upper_bound(bump.from);
  const bool has_write_in_gap = sample != copy.samples.end() && sample->first <= bump.to;
  return copy.revision >= bump.to && !is_in_other_bump && !has_write_in_gap;
}

// Returns the oldest bump of `copy` that `other` lacks, or null.
const RevisionBump* FindOwnBump(const Copy& copy, const Copy& other) {
  const auto own = std::ranges::find_if(
      copy.bumps, [&](const RevisionBump& bump) { return !HasBump(other, bump); });
  return own == copy.bumps.end() || !other.has_backend ? nullptr : &*own;
}

// Returns the oldest forced removal of the others that `other` has not taken part in, or null.
const TermRun* FindOwnRun(const Copy& copy, const Copy& other) {
  if (other.terms.empty()) return nullptr;
  const TermRun& oldest = other.terms.front();
  const auto own = std::ranges::find_if(copy.terms, [&](const TermRun& run) {
    if (!run.leads_alone) return false;
    if (oldest.first > run.first) {
      const std::uint64_t term = TermAt(copy, oldest.first);
      return term != 0 ? term != oldest.term : oldest.term < copy.last_term;
    }
    return std::ranges::none_of(other.terms, [&](const TermRun& it) {
      return it.leads_alone && it.term == run.term && it.first == run.first;
    });
  });
  return own == copy.terms.end() ? nullptr : &*own;
}

// In one history, a later term has every entry that was committed before it, and a database that has
// applied more entries has no fewer writes.
bool BreaksRaftOrder(const Copy& a, const Copy& b, const WriteNumbering& numbering) {
  if (a.has_log && b.has_log && a.last_term > b.last_term && LastEntryOf(a) < b.commit) return true;
  return a.damage.empty() && a.has_backend && b.consistent_index > 0 &&
         a.consistent_index >= b.consistent_index && numbering.Applied(a) < numbering.Applied(b);
}

// What the samples and hashes say, in numbers of writes.
struct ContentEvidence {
  std::uint64_t equal = 0;  // the highest that is equal, below `different`
  std::optional<std::uint64_t> different = {};
  std::optional<std::uint64_t> different_revision = {};
  bool ends_differently = false;  // corruption changes some records, and a fork all later ones
};

ContentEvidence CompareContent(const Copy& a, const Copy& b, const WriteNumbering& numbering) {
  std::map<std::uint64_t, std::uint32_t> theirs;
  for (const auto& [revision, checksum] : b.samples) {
    theirs[numbering.NumberOf(b, revision)] = checksum;
  }
  ContentEvidence evidence;
  std::uint64_t newest_equal = 0;
  for (const auto& [revision, checksum] : a.samples) {
    const std::uint64_t number = numbering.NumberOf(a, revision);
    const auto other = theirs.find(number);
    if (other == theirs.end()) continue;
    evidence.ends_differently = other->second != checksum;
    if (!evidence.ends_differently) newest_equal = number;
    if (evidence.different) continue;
    if (evidence.ends_differently) {
      evidence.different = number;
      evidence.different_revision = revision;
    } else {
      evidence.equal = number;
    }
  }
  // A copy that is known to be corrupt has wrong records, and not writes of its own.
  if (!evidence.ends_differently && (!a.damage.empty() || !b.damage.empty())) {
    evidence = {.equal = newest_equal};
  }
  if (HaveSameHash(a, b).is_yes()) {
    evidence.equal = std::max(evidence.equal, numbering.NumberOf(a, a.hash->revision));
  }
  return evidence;
}

// Returns how many writes the entries after `common` hold at most.
std::uint64_t WritesAfter(const Copy& copy, std::uint64_t common) {
  std::uint64_t bound = Excess(LastEntryOf(copy), common);
  for (const TermRun& run : copy.terms) {
    if (run.writes_since)
      bound = std::min(bound, Excess(run.first - 1, common) + *run.writes_since);
  }
  return bound;
}

// All evidence about one pair of copies.
class CopyPair {
 public:
  CopyPair(const Copy& a, const Copy& b, const WriteNumbering& numbering)
      : a_(a),
        b_(b),
        numbering_(numbering),
        content_(CompareContent(a, b, numbering)),
        conflict_(HaveOtherIds() ? std::nullopt : FirstConflict(a, b)) {}

  Parting Conclude() const {
    Parting parting;
    parting.different_revision = content_.different_revision;
    parting.is_explained = HasLeft(a_, b_) || HasLeft(b_, a_) || HaveOtherIds();
    parting.has_forked = parting.is_explained || HaveCommittedConflict() || BreaksOrder() ||
                         content_.ends_differently;
    parting.differs = content_.different || HaveSameHash(a_, b_).is_no() ||
                      IsSeenToDiffer(a_, b_) || IsSeenToDiffer(b_, a_);
    parting.is_one_history = !parting.has_forked && !parting.differs;

    const auto common_entry = FindCommonEntry(parting);
    const std::uint64_t surely_shared = CountSurelyShared(common_entry);
    parting.only_first = CountOwn(a_, b_, surely_shared, common_entry);
    parting.only_second = CountOwn(b_, a_, surely_shared, common_entry);
    if (parting.is_one_history) DropUnacknowledged(parting);
    // Somewhere there is a difference, so neither is known to contain the other.
    if (parting.differs && !parting.is_explained) {
      const auto is_hidden = [&](const Copy& copy, const WriteCount& own) {
        return own.none() && numbering_.Total(copy) > 0;
      };
      if (is_hidden(a_, parting.only_first)) parting.only_first = WriteCount::Unknown();
      if (is_hidden(b_, parting.only_second)) parting.only_second = WriteCount::Unknown();
    }
    return parting;
  }

 private:
  bool HaveOtherIds() const {
    return a_.cluster_id != 0 && b_.cluster_id != 0 && a_.cluster_id != b_.cluster_id;
  }

  static bool IsSeenToDiffer(const Copy& copy, const Copy& other) {
    return !other.member_name.empty() &&
           std::ranges::contains(copy.differs_from, other.member_name);
  }

  bool HaveCommittedConflict() const {
    return conflict_ && *conflict_ <= std::min(a_.commit, b_.commit);
  }

  bool BreaksOrder() const {
    return BreaksRaftOrder(a_, b_, numbering_) || BreaksRaftOrder(b_, a_, numbering_);
  }

  // Whether `copy` has gone on without `other`. A member that has recorded its own removal is merely
  // behind.
  static bool HasLeft(const Copy& copy, const Copy& other) {
    const bool has_dropped_it = copy.alone && !copy.removed && !other.removed &&
                                other.member_id != 0 && other.member_id != copy.member_id;
    // A rescue raises the term, which still shows when the WAL no longer reaches back to it.
    const bool has_bumped_term = other.last_term != 0 &&
                                 copy.last_term >= other.last_term + kTermUnit &&
                                 TermAt(copy, other.last_index) == 0;
    return has_dropped_it || has_bumped_term || FindOwnRun(copy, other) != nullptr ||
           FindOwnBump(copy, other) != nullptr;
  }

  // Returns the last entry that both have, if their Raft positions can be believed.
  std::optional<std::uint64_t> FindCommonEntry(const Parting& parting) const {
    std::uint64_t common = std::min(LastEntryOf(a_), LastEntryOf(b_));
    if (common == 0 || HaveOtherIds()) return std::nullopt;
    if (conflict_) common = std::min(common, *conflict_ - 1);
    if (!parting.has_forked) return parting.differs ? std::nullopt : std::optional(common);

    const TermRun* const runs[] = {FindOwnRun(a_, b_), FindOwnRun(b_, a_)};
    for (const TermRun* run : runs) {
      if (run != nullptr) common = std::min(common, run->first - 1);
    }
    // A cluster that was bootstrapped again repeats the terms and indexes of the old one.
    const bool overlaps = TermAt(a_, common) != 0 && TermAt(a_, common) == TermAt(b_, common);
    const bool is_contradicted = content_.different && *content_.different <= SharedUpTo(common);
    return parting.is_explained && overlaps && !is_contradicted ? std::optional(common)
                                                                : std::nullopt;
  }

  // Returns how many writes the entries up to `common` hold at least.
  std::uint64_t SharedUpTo(std::uint64_t common) const {
    const auto before = [&](const Copy& copy) {
      return Excess(numbering_.Applied(copy),
                    std::min(WritesAfter(copy, common), Excess(copy.consistent_index, common)));
    };
    return std::max(before(a_), before(b_));
  }

  // A bump marks the fork, if the samples show that the two were one history before it.
  std::uint64_t SharedBeforeBump() const {
    const RevisionBump* const of_a = FindOwnBump(a_, b_);
    const RevisionBump* const of_b = FindOwnBump(b_, a_);
    if ((of_a == nullptr && of_b == nullptr) || content_.equal == 0 || HaveEarlierFork()) return 0;
    const std::uint64_t shared =
        std::min(numbering_.NumberOf(a_, of_a != nullptr ? of_a->from : a_.revision),
                 numbering_.NumberOf(b_, of_b != nullptr ? of_b->from : b_.revision));
    return content_.different && *content_.different <= shared ? 0 : shared;
  }

  // Whether a copy has left the other without a bump, which may have been before the other's bump.
  bool HaveEarlierFork() const {
    return (FindOwnRun(a_, b_) != nullptr && FindOwnBump(a_, b_) == nullptr) ||
           (FindOwnRun(b_, a_) != nullptr && FindOwnBump(b_, a_) == nullptr);
  }

  std::uint64_t CountSurelyShared(std::optional<std::uint64_t> common_entry) const {
    return std::max(content_.equal, common_entry ? SharedUpTo(*common_entry) : SharedBeforeBump());
  }

  WriteCount CountOwn(const Copy& copy, const Copy& other, std::uint64_t surely_shared,
                      std::optional<std::uint64_t> common_entry) const {
    WriteCount own = WriteCount::Unknown();
    if (IsCounted(copy)) own.at_most = Excess(numbering_.Total(copy), surely_shared);
    if (common_entry) {
      const std::uint64_t by_entries = WritesAfter(copy, *common_entry);
      own.at_most = std::min(own.at_most.value_or(by_entries), by_entries);
    }
    std::uint64_t maybe_shared = IsCounted(other) ? numbering_.Total(other) : UINT64_MAX;
    if (content_.different) maybe_shared = std::min(maybe_shared, Excess(*content_.different, 1));
    own.at_least =
        std::min(Excess(numbering_.Applied(copy), maybe_shared), own.at_most.value_or(UINT64_MAX));
    return own;
  }

  void DropUnacknowledged(Parting& parting) const {
    if (conflict_) {
      // A later leader has replaced these entries, so they were never committed.
      const bool is_first_older = TermAt(a_, *conflict_) < TermAt(b_, *conflict_);
      (is_first_older ? parting.only_first : parting.only_second) = {};
    } else if (a_.consistent_index == b_.consistent_index && IsCounted(a_) && IsCounted(b_) &&
               a_.has_log && b_.has_log && a_.unapplied_writes == b_.unapplied_writes) {
      // The entries that only one of them has are no writes.
      parting.only_first = parting.only_second = {};
    }
  }

  // Whether WriteNumbering::Total has all of its writes: no entry lies between database and WAL.
  static bool IsCounted(const Copy& copy) {
    return copy.terms.empty() || copy.terms.front().first <= copy.consistent_index + 1;
  }

  const Copy& a_;
  const Copy& b_;
  const WriteNumbering& numbering_;
  const ContentEvidence content_;
  const std::optional<std::uint64_t> conflict_;
};

}  // namespace

std::string Describe(const WriteCount& writes) {
  const auto counted = [](std::uint64_t count) {
    return fmt::format("{} {}", count, count == 1 ? "write" : "writes");
  };
  if (writes.none()) return "no writes";
  if (!writes.at_most) {
    return writes.at_least == 0 ? "an unknown number of writes"
                                : "at least " + counted(writes.at_least);
  }
  if (writes.at_least == *writes.at_most) return counted(writes.at_least);
  return writes.at_least == 0 ? "up to " + counted(*writes.at_most)
                              : fmt::format("{} to {}", writes.at_least, counted(*writes.at_most));
}

WriteNumbering::WriteNumbering(std::span<const Copy> copies) {
  // Members of one cluster may estimate the start of a bump differently. The highest is the best.
  for (const Copy& copy : copies) {
    for (const RevisionBump& bump : copy.bumps) {
      if (bump.from >= bump.to) continue;
      const auto known = std::ranges::find(bumps_, bump.to, &RevisionBump::to);
      if (known == bumps_.end()) {
        bumps_.push_back(bump);
      } else {
        known->from = std::max(known->from, bump.from);
      }
    }
  }
  for (const Copy& copy : copies) highest_ = std::max(highest_, WithoutBumps(copy, copy.revision));
}

// What remains of whole units are bumps that nothing shows.
std::uint64_t WriteNumbering::WithoutBumps(const Copy& copy, std::uint64_t revision) const {
  std::uint64_t rest = revision;
  for (const RevisionBump& bump : bumps_) {
    if (bump.to <= revision && HasBump(copy, bump)) rest = Excess(rest, bump.to - bump.from);
  }
  return rest % kRevisionUnit;
}

std::uint64_t WriteNumbering::NumberOf(const Copy& copy, std::uint64_t revision) const {
  std::uint64_t number = WithoutBumps(copy, revision);
  // A cluster may also reach the next unit by writing.
  if (revision >= kRevisionUnit && number + kRevisionUnit / 2 < highest_) number += kRevisionUnit;
  return Excess(number, 1);
}

Parting FindParting(const Copy& first, const Copy& second, const WriteNumbering& numbering) {
  if (first.usable() && second.usable()) return CopyPair(first, second, numbering).Conclude();
  const auto own = [&](const Copy& copy, const Copy& other) -> WriteCount {
    if (!copy.unreadable.empty()) return WriteCount::Unknown();
    return {.at_least = other.unreadable.empty() ? numbering.Applied(copy) : 0,
            .at_most = numbering.Total(copy)};
  };
  Parting parting;
  parting.only_first = own(first, second);
  parting.only_second = own(second, first);
  return parting;
}

std::optional<std::uint64_t> FirstConflict(const Copy& a, const Copy& b) {
  auto left = a.terms.begin();
  auto right = b.terms.begin();
  while (left != a.terms.end() && right != b.terms.end()) {
    const std::uint64_t from = std::max(left->first, right->first);
    const std::uint64_t to = std::min(left->last, right->last);
    if (from <= to && left->term != right->term) return from;
    (left->last < right->last ? left : right)++;
  }
  return std::nullopt;
}

Fact HaveSameHash(const Copy& a, const Copy& b) {
  if (!a.hash || !b.hash || a.hash->revision != b.hash->revision ||
      a.hash->compact_revision != b.hash->compact_revision) {
    return Fact::Unknown();
  }
  if (a.hash->hash == b.hash->hash) return Fact::Yes();
  // A database that is known to lack records has another hash, whatever its history.
  const auto lacks_records = [](const Copy& copy) {
    return copy.repair_loss.value_or(0) > 0 || copy.is_beyond_repair;
  };
  return lacks_records(a) || lacks_records(b) ? Fact::Unknown() : Fact::No();
}

}  // namespace rescue::etcd
