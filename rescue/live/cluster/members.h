// Turns what the members answer into observations, and asks them the follow-up questions. Private
// to this library.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/live/cluster/live_members.h"

namespace rescue::live {

// Sets Observations::self and Observations::others. With `is_outside`, this program could not enter
// etcd's network, so that a member which does not respond has not really been asked.
void TakeSurvey(const MemberSurvey& survey, bool is_outside, causes::Observations& seen);

// Finds out whether this member serves reads.
void CheckService(const datadir::Target& target, const MemberSurvey& survey,
                  causes::Observations& seen);

// Asks each other member that has a leader what a rejoin depends on. Returns whether there is one.
bool AskClusterStates(const datadir::Target& target, const MemberSurvey& survey,
                      causes::Observations& seen);

// Compares this member's keys with those of the members that have a leader.
void CompareHashes(const datadir::Target& target, const etcd::Findings& findings,
                   const MemberSurvey& survey, causes::Observations& seen);

}  // namespace rescue::live
