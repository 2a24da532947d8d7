#include "rescue/etcd/compare/lineage.h"

#include "rescue/etcd/compare/copy_scale.h"
#include "rescue/etcd/compare/loss_text.h"

namespace rescue::etcd {
namespace {

// Whether the member's data comes from a restore that has replaced the witness's history. A restore
// that was earlier than the witness does not count, because a restored disk can be rolled back too.
Fact IsRestoredSince(const Copy& member, const Copy& witness, const Parting& parting, Tie tie) {
  const OwnPart& own = parting.first;
  if (own.is_restore) return Fact::Yes();
  // Our restore gives the member a new ID, which only a later backup can list.
  if (own.shares_logged_write || (member.replaced_cluster && tie == Tie::kMember)) {
    return Fact::No();
  }
  if (own.may_be_restore || member.origin == LogOrigin::kRestore) return Fact::Yes();
  if (member.origin != LogOrigin::kUnknown) return Fact::No();

  // The beginning of the WAL is purged, or this member has joined later.
  const bool has_own_bump = HasOwnBump(member, witness);
  if (tie == Tie::kAddress && (parting.has_common_past || has_own_bump)) return Fact::Yes();
  if (!WasEverRestored(member, ScaleBeside(member, witness))) return Fact::No();
  const bool has_whole_log = witness.keys && witness.keys->has_entry_for_each_write;
  return has_own_bump || has_whole_log ? Fact::Yes() : Fact::Unknown();
}

// A fork changes all later records, and corruption only some. If the witness's last write alone has
// another value, nothing tells the two apart, and the comparison of the values names it.
bool DiffersByCorruption(const Parting& parting) {
  const OwnPart& theirs = parting.second;
  if (parting.has_only_wrong_values || parting.only_differs) return theirs.writes.at_least == 0;
  return parting.has_common_past && parting.different_number == theirs.total_writes + 1 &&
         theirs.keys && theirs.keys->missing.count == 0 && theirs.keys->changed.count == 1;
}

// For a witness that has more than the member.
Lineage ExplainDifference(const Copy& member, const Copy& witness, const Parting& parting,
                          Tie tie) {
  if (member.is_damaged()) return Lineage::kUnknown;
  if (parting.first.total_writes == 0 && member.origin == LogOrigin::kBootstrap) {
    return Lineage::kStartedOver;
  }
  const Fact is_restored = IsRestoredSince(member, witness, parting, tie);
  if (is_restored.is_yes()) return Lineage::kRestored;
  if (parting.is_one_history() && (witness.serves || (!member.serves && !member.alone))) {
    return Lineage::kContinues;
  }
  if (is_restored.is_unknown()) return Lineage::kUnknown;
  if (parting.is_one_history()) return Lineage::kWentBack;
  if (parting.has_common_past) {
    // A repair passes over another member's directory only with consent, but it sees no backup.
    if (witness.has_log && HasOwnBump(member, witness)) return Lineage::kRestored;
    return parting.relation == Relation::kForked ? Lineage::kWentBack : Lineage::kUnknown;
  }
  return member.origin == LogOrigin::kBootstrap ? Lineage::kStartedOver : Lineage::kUnknown;
}

}  // namespace

LineageVerdict JudgeLineage(const Copy& member, const Copy& witness, const Parting& parting,
                            Tie tie) {
  const bool is_related = parting.has_common_past || parting.is_one_history();
  LineageVerdict verdict = {
      .has_witness_more = JudgeLoss(parting.Reversed()).certainty == Certainty::kProven,
      .is_stranger = !is_related && tie == Tie::kNone && parting.first.total_writes > 0 &&
                     (parting.differs || !member.is_damaged())};
  if (verdict.is_stranger) return verdict;
  if (DiffersByCorruption(parting)) return {Lineage::kContinues};
  // Without a common record, a later state of the same history may have replaced every key.
  const OwnPart& theirs = parting.second;
  if (!is_related && !parting.differs && parting.first.total_writes >= theirs.total_writes &&
      theirs.keys && theirs.keys->certain() == 0) {
    return {};
  }
  if (verdict.has_witness_more) {
    verdict.lineage = ExplainDifference(member, witness, parting, tie);
  } else if (is_related) {
    verdict.lineage = Lineage::kContinues;
  }
  return verdict;
}

std::string Describe(const LineageVerdict& verdict, std::string_view member) {
  switch (verdict.lineage) {
    case Lineage::kStartedOver:
      return fmt::format("{} has lost data: it started over with an empty database", member);
    case Lineage::kWentBack:
      return fmt::format("{} has lost data: it went back to an earlier state", member);
    case Lineage::kRestored:
      return fmt::format("{} was restored on purpose, and has abandoned another history", member);
    case Lineage::kContinues:
      return fmt::format("{} lags behind its cluster", member);
    case Lineage::kUnknown:
      break;
  }
  return fmt::format("it is unknown whether {} lacks data by accident or on purpose", member);
}

std::string DescribeWitness(const Parting& parting, std::string_view witness) {
  return fmt::format("{} holds {}", witness, DescribeLoss(parting.second, "the member"));
}

}  // namespace rescue::etcd
