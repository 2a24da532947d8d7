// The members, and what is wrong with them, in the same words for every interface. Pure.
#pragma once

#include "rescue/repair/guide/situation.h"

namespace rescue::guide {

Description DescribeSituation(const Situation& situation);

bool IsMajorityUnsafeToBoot(const Situation& situation);
// A disk here may be a copy, so its member's machine may be running as well as any other.
std::vector<raftlog::Member> MembersToSwitchOff(const Situation& situation);

}  // namespace rescue::guide
