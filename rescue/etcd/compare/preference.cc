#include "rescue/etcd/compare/preference.h"

namespace rescue::etcd {
namespace {

// The criteria of IsListedFirst. An earlier one counts more, and the greater value comes first.
struct ListingRank {
  bool is_restore = false;
  bool has_objects = false;
  bool may_be_restore = false;
  bool has_proven_objects = false;
  std::uint64_t missing_elsewhere = 0;
  bool serves_without_objects = false;
  std::uint64_t newest_write = 0;

  // NOLINTNEXTLINE(modernize-use-nullptr): there is no pointer here
  auto operator<=>(const ListingRank&) const = default;
};

ListingRank RankForListing(const Parting& parting) {
  const OwnPart& own = parting.first;
  const bool has_objects = own.keys && IsRival(parting);
  const bool has_proven = own.keys && own.keys->missing.certain() + own.keys->changed.certain() > 0;
  return {.is_restore = own.is_restore,
          .has_objects = has_objects,
          .may_be_restore = own.may_be_restore,
          .has_proven_objects = has_proven,
          .missing_elsewhere = has_proven ? own.keys->missing.count : 0,
          .serves_without_objects = own.serves && own.keys && !has_objects,
          .newest_write = own.keys ? own.keys->newest : own.total_writes};
}

// `own` is the verdict on giving up the copy, and `other` that on keeping it.
bool IsRivalByVerdicts(const LossVerdict& own, const LossVerdict& other) {
  return own.certainty == Certainty::kProven ||
         (own.undoes_restore && other.certainty != Certainty::kNone);
}

}  // namespace

bool IsRival(const Parting& parting) {
  return IsRivalByVerdicts(JudgeLoss(parting), JudgeLoss(parting.Reversed()));
}

bool MayBeBetterThanCluster(const Parting& parting, const LossEvidence& evidence) {
  const LossVerdict member = JudgeLoss(parting, evidence);
  const LossVerdict cluster = JudgeLoss(parting.Reversed());
  // Records that differ within one history are corrupt, and the majority's hash decides.
  if (parting.only_differs && IsRivalByVerdicts(cluster, member)) return false;
  const Parting known = WithLossInWal(parting, evidence);
  const OwnPart& own = known.first;
  if (own.has_same_leader && known.has_common_past && own.keys) return own.keys->certain() > 0;
  return IsRivalByVerdicts(member, cluster);
}

bool IsListedFirst(const Parting& parting) {
  return RankForListing(parting) > RankForListing(parting.Reversed());
}

bool DoesRestoreStand(const Parting& parting) {
  // Emptied members bootstrap a cluster by themselves, which is not the old one.
  return parting.first.is_restore &&
         (!parting.second.serves || (!parting.has_common_past &&
                                     JudgeLoss(parting.Reversed()).certainty == Certainty::kNone));
}

bool NeedsChoice(const Parting& parting) {
  if (parting.is_one_history()) return false;
  if (parting.first.is_restore) return !DoesRestoreStand(parting);
  // Its clients may have written anything since its reports were made.
  if (parting.second.is_serving_majority && parting.has_common_past) return true;
  const Parting reversed = parting.Reversed();
  if (IsRival(reversed)) return true;
  // Beside a copy that could not be compared, a choice is needed only if both may have objects.
  return JudgeLoss(reversed).certainty == Certainty::kUnknown &&
         JudgeLoss(parting).certainty != Certainty::kNone &&
         !(parting.first.serves && parting.second.may_be_earlier);
}

}  // namespace rescue::etcd
