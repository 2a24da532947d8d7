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
  const bool has_objects = own.keys && HasObjectsToLose(parting).is_yes();
  const bool has_proven = own.keys && own.keys->missing.certain() + own.keys->changed.certain() > 0;
  return {.is_restore = own.is_restore,
          .has_objects = has_objects,
          .may_be_restore = own.may_be_restore,
          .has_proven_objects = has_proven,
          .missing_elsewhere = has_proven ? own.keys->missing.count : 0,
          .serves_without_objects = own.serves && own.keys && !has_objects,
          .newest_write = own.keys ? own.keys->newest : own.total_writes};
}

}  // namespace

Fact HasObjectsToLose(const Parting& parting) {
  const OwnPart& own = parting.first;
  const OwnPart& other = parting.second;
  if (own.has_own_users || own.loses_deleted() || (own.may_be_restore && other.matters()))
    return Fact::Yes();
  if (own.none()) return Fact::No();
  if (other.total_writes == 0 && other.none() && own.total_writes > 0) return Fact::Yes();
  if (own.loses_objects()) return Fact::Yes();
  if (own.keys && own.keys->is_complete) return Fact::No();
  // Without the keys, any write may be an object.
  const bool has_own_writes =
      own.writes.at_least > 0 || (other.total_writes > 0 && own.total_writes > other.total_writes);
  return has_own_writes ? Fact::Yes() : Fact::Unknown();
}

bool LosesKeys(const Parting& parting) {
  const OwnPart& own = parting.first;
  // A change that the other copy may have replaced counts only if the two are known to differ.
  return own.loses_objects() ||
         (parting.differs && !own.may_be_earlier && own.keys && own.keys->any());
}

bool MayBeBetterThanCluster(const Parting& parting) {
  const OwnPart& own = parting.first;
  // Records that differ within one history are corrupt, and the majority's hash decides.
  if (parting.only_differs && HasObjectsToLose(parting.Reversed()).is_yes()) return false;
  if (own.has_same_leader && parting.has_common_past && own.keys) return own.keys->certain() > 0;
  return HasObjectsToLose(parting).is_yes();
}

bool IsListedFirst(const Parting& parting) {
  return RankForListing(parting) > RankForListing(parting.Reversed());
}

bool DoesRestoreStand(const Parting& parting) {
  // Emptied members bootstrap a cluster by themselves, which is not the old one.
  return parting.first.is_restore &&
         (!parting.second.serves || (!parting.has_common_past && !parting.second.matters()));
}

bool NeedsChoice(const Parting& parting) {
  if (parting.is_one_history()) return false;
  if (parting.first.is_restore) return !DoesRestoreStand(parting);
  // Its clients may have written anything since its reports were made.
  if (parting.second.is_serving_majority && parting.has_common_past) return true;
  const Fact loses = HasObjectsToLose(parting.Reversed());
  if (!loses.is_unknown()) return loses.is_yes();
  return parting.first.matters() && !(parting.first.serves && parting.second.may_be_earlier);
}

}  // namespace rescue::etcd
