#include "rescue/etcd/compare/verdict.h"

namespace rescue::etcd {
namespace {

// What is known about the writes that could not be compared by their keys.
enum class UnseenWrites { kNotExamined, kHarmless, kMayHideLoss };

UnseenWrites JudgeUnseenWrites(const Parting& parting, const LossEvidence& evidence) {
  using enum UnseenWrites;
  if (!evidence.was_examined) return kNotExamined;
  if (evidence.has_read_own_writes || evidence.lost_in_wal) return kHarmless;
  if (evidence.lacks_database && !evidence.has_same_ids) return kMayHideLoss;
  // A corrupt member may count its revisions differently, without being ahead of the cluster.
  const OwnPart& own = parting.first;
  return own.writes.at_least == 0 || own.has_same_leader || parting.only_differs ? kHarmless
                                                                                 : kNotExamined;
}

// Returns nullopt unless the WAL shows more than the comparison of the keys.
std::optional<KeyLoss> FurtherLossInWal(const OwnPart& own, const LossEvidence& evidence) {
  if (!evidence.lost_in_wal) return std::nullopt;
  KeyLoss keys = *evidence.lost_in_wal;
  if (evidence.is_wal_ahead) keys.missing.uncertain = 0;
  const std::uint64_t known_missing = own.keys ? own.keys->missing.count : 0;
  if (keys.certain() == 0 && keys.missing.count <= known_missing) return std::nullopt;
  return keys;
}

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

Certainty JudgeObjects(const Parting& parting, UnseenWrites unseen) {
  const OwnPart& own = parting.first;
  const OwnPart& kept = parting.second;

  // 1. What the comparison has found. An empty cluster is no replacement for any write.
  if (HasOwnObjects(own) || own.has_own_users || own.counts_deleted()) return Certainty::kProven;
  if (kept.total_writes == 0 && kept.is_contained() && own.total_writes > 0 && !own.is_contained())
    return Certainty::kProven;

  // 2. What it has not seen. That is harmless only if other evidence says so.
  const bool is_complete = unseen != UnseenWrites::kMayHideLoss &&
                           (own.writes.none() || (own.keys && own.keys->is_complete));
  const bool is_gap_harmless = unseen == UnseenWrites::kHarmless ||
                               (unseen == UnseenWrites::kNotExamined && own.is_contained());
  if (!is_complete && !is_gap_harmless)
    return HasOwnWrites(parting) ? Certainty::kProven : Certainty::kUnknown;

  // 3. What the kept copy may have had, and has deleted or replaced since.
  if (HasDivergedChanges(parting)) return Certainty::kUnknown;
  return is_complete && !(own.keys && own.keys->any()) ? Certainty::kNone : Certainty::kPossible;
}

LossVerdict JudgeParting(const Parting& parting, const LossEvidence& evidence) {
  const OwnPart& own = parting.first;
  const UnseenWrites unseen = JudgeUnseenWrites(parting, evidence);
  LossVerdict verdict = {.certainty = JudgeObjects(parting, unseen),
                         .undoes_restore = own.may_be_restore && !evidence.was_set_aside,
                         .is_ahead = parting.is_one_history() && !own.is_contained(),
                         .may_hide_loss = unseen == UnseenWrites::kMayHideLoss};
  if (HasOwnObjects(own) || HasDivergedChanges(parting)) {
    verdict.lost_objects =
        own.keys->missing.count + own.keys->changed.count + own.keys->revived.count;
  } else if (own.keys && !own.has_own_users && !own.counts_deleted() && !own.may_be_restore) {
    verdict.maybe_deleted = own.keys->missing.count;
  }
  return verdict;
}

}  // namespace

LossVerdict JudgeLoss(const Parting& parting, const LossEvidence& evidence) {
  if (!FurtherLossInWal(parting.first, evidence)) return JudgeParting(parting, evidence);
  LossVerdict verdict = JudgeParting(WithLossInWal(parting, evidence), evidence);
  verdict.is_only_in_wal = true;
  return verdict;
}

Parting WithLossInWal(Parting parting, const LossEvidence& evidence) {
  if (evidence.lost_in_wal) parting.has_common_past = true;
  if (auto keys = FurtherLossInWal(parting.first, evidence)) {
    parting.first.keys = std::move(keys);
    parting.first.may_be_earlier = !parting.differs;
  }
  return parting;
}

bool NeedsConsent(const LossVerdict& verdict) {
  return verdict.certainty == Certainty::kProven || verdict.certainty == Certainty::kUnknown ||
         verdict.undoes_restore || verdict.is_ahead;
}

bool CanConsentInAdvance(const LossVerdict& verdict) {
  return verdict.certainty == Certainty::kProven || verdict.lost_objects > 0 ||
         verdict.undoes_restore;
}

}  // namespace rescue::etcd
