#include "rescue/etcd/compare/verdict.h"

namespace rescue::etcd {
namespace {

// An object that the kept copy may have deleted counts only if this is no earlier state of that.
bool HasOwnObjects(const OwnPart& own) {
  return own.keys &&
         (own.keys->certain() > 0 || (own.keys->missing.count > 0 && !own.may_be_earlier));
}

// The kept copy may have replaced these changes, but the two are known to differ.
bool HasDivergedChanges(const Parting& parting) {
  const OwnPart& own = parting.first;
  return parting.differs && !own.may_be_earlier && own.keys && own.keys->any();
}

// Without the keys, any write may be an object.
bool HasOwnWrites(const Parting& parting) {
  const std::uint64_t kept = parting.second.total_writes;
  return parting.first.writes.at_least > 0 || (kept > 0 && parting.first.total_writes > kept);
}

Certainty JudgeObjects(const Parting& parting) {
  const OwnPart& own = parting.first;
  const OwnPart& kept = parting.second;

  // 1. What the comparison has found. An empty cluster is no replacement for any write.
  if (HasOwnObjects(own) || own.has_own_users || own.counts_deleted()) return Certainty::kProven;
  if (kept.total_writes == 0 && kept.is_contained() && own.total_writes > 0 && !own.is_contained())
    return Certainty::kProven;

  // 2. What it has not seen. That is harmless only if other evidence says so.
  const bool is_complete = own.gap != OwnPart::Gap::kMayHideLoss &&
                           (own.writes.none() || (own.keys && own.keys->is_complete));
  const bool is_gap_harmless = own.gap == OwnPart::Gap::kHarmless ||
                               (own.gap == OwnPart::Gap::kNotExamined && own.is_contained());
  if (!is_complete && !is_gap_harmless)
    return HasOwnWrites(parting) ? Certainty::kProven : Certainty::kUnknown;

  // 3. What the kept copy may have had, and has deleted or replaced since.
  if (HasDivergedChanges(parting)) return Certainty::kUnknown;
  return is_complete && !(own.keys && own.keys->any()) ? Certainty::kNone : Certainty::kPossible;
}

}  // namespace

LossVerdict JudgeLoss(const Parting& parting) {
  const OwnPart& own = parting.first;
  LossVerdict verdict = {.certainty = JudgeObjects(parting),
                         .undoes_restore = own.may_be_restore,
                         .is_ahead = parting.is_one_history() && !own.is_contained()};
  if (HasOwnObjects(own) || HasDivergedChanges(parting)) {
    verdict.lost_objects =
        own.keys->missing.count + own.keys->changed.count + own.keys->revived.count;
  } else if (own.keys && !own.has_own_users && !own.counts_deleted() && !own.may_be_restore) {
    verdict.maybe_deleted = own.keys->missing.count;
  }
  return verdict;
}

bool NeedsConsent(const LossVerdict& verdict) {
  return verdict.certainty == Certainty::kProven || verdict.certainty == Certainty::kUnknown ||
         verdict.undoes_restore || verdict.is_ahead;
}

}  // namespace rescue::etcd
