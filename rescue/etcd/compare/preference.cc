#include "rescue/etcd/compare/preference.h"

namespace rescue::etcd {
namespace {

bool MayHaveOwnObjects(const OwnPart& part) {
  if (part.keys && part.keys->objects() > 0) return true;
  return (!part.keys || !part.keys->is_complete) && !part.none();
}

}  // namespace

bool HasMoreToLose(const OwnPart& a, const OwnPart& b) {
  const bool is_other_unreadable = !b.writes.at_most && b.total_writes == 0;
  if (a.none() || is_other_unreadable) return false;
  const auto is_known = [](const OwnPart& part) {
    return part.keys && (part.none() || part.keys->is_complete || part.keys->objects() > 0);
  };
  if (!is_known(a) || !is_known(b) || b.total_writes == 0) return a.total_writes > b.total_writes;
  const auto weight = [](const KeyLoss& keys) {
    // If each may have deleted the other's objects, the fork is at least before the newest one.
    const bool is_certain = keys.missing.certain() + keys.changed.certain() > 0;
    return std::tuple(is_certain ? keys.objects() : 0,
                      is_certain || keys.objects() == 0 ? 0 : keys.newest, keys.revived.count);
  };
  return weight(*a.keys) > weight(*b.keys);
}

bool IsFirstPreferred(const Parting& parting) {
  if (parting.first.is_restore || parting.second.is_restore) return parting.first.is_restore;
  return HasMoreToLose(parting.first, parting.second);
}

bool DoesRestoreStand(const Parting& parting) {
  if (!parting.first.is_restore || !parting.second.serves) return parting.first.is_restore;
  // Emptied members bootstrap a cluster by themselves, which is not the old one.
  return !parting.has_common_past && (parting.first.serves || !MayHaveOwnObjects(parting.second));
}

bool NeedsChoice(const Parting& parting) {
  const OwnPart& first = parting.first;
  const OwnPart& second = parting.second;
  if (parting.is_one_history()) return false;
  if (first.is_restore) return !DoesRestoreStand(parting);
  // A cluster may have been rolled back by other means, to bring deleted objects back.
  const bool has_brought_back = second.serves && !first.serves && second.keys &&
                                second.keys->deleted.count > 0 && !parting.is_explained;
  return has_brought_back || (MayHaveOwnObjects(second) && first.matters());
}

}  // namespace rescue::etcd
