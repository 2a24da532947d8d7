#include "rescue/etcd/compare/preference.h"

namespace rescue::etcd {

Fact HasObjectsToLose(const Parting& parting) {
  const OwnPart& own = parting.first;
  const OwnPart& other = parting.second;
  if (own.has_own_users || own.loses_deleted() || (own.may_be_restore && other.matters()))
    return Fact::Yes();
  if (own.none()) return Fact::No();
  if (other.total_writes == 0 && other.none() && own.total_writes > 0) return Fact::Yes();
  if (own.keys && own.keys->objects() + own.keys->revived.count > 0) return Fact::Yes();
  if (own.keys && own.keys->is_complete) return Fact::No();
  // Without the keys, any write may be an object.
  const bool has_own_writes =
      own.writes.at_least > 0 || (other.total_writes > 0 && own.total_writes > other.total_writes);
  return has_own_writes ? Fact::Yes() : Fact::Unknown();
}

bool IsListedFirst(const Parting& parting) {
  const auto weight = [&](const Parting& side) {
    const OwnPart& own = side.first;
    const bool has_objects = own.keys && HasObjectsToLose(side).is_yes();
    const bool has_certain =
        own.keys && own.keys->missing.certain() + own.keys->changed.certain() > 0;
    return std::tuple(own.is_restore, has_objects, own.may_be_restore, has_certain,
                      has_certain ? own.keys->missing.count : 0,
                      own.keys ? own.keys->newest : own.total_writes);
  };
  return weight(parting) > weight(parting.Reversed());
}

bool DoesRestoreStand(const Parting& parting) {
  // Emptied members bootstrap a cluster by themselves, which is not the old one.
  return parting.first.is_restore &&
         (!parting.second.serves || (!parting.has_common_past && !parting.second.matters()));
}

bool NeedsChoice(const Parting& parting) {
  if (parting.is_one_history()) return false;
  if (parting.first.is_restore) return !DoesRestoreStand(parting);
  const Fact loses = HasObjectsToLose(parting.Reversed());
  return loses.is_yes() || (!loses.is_no() && parting.first.matters());
}

}  // namespace rescue::etcd
