// Puts the result of compare_members.cc into sentences. Private to this library.
#pragma once

#include "rescue/etcd/compare/compare_members.h"

namespace rescue::etcd {

// Why a history is taken to be wrong, from the weakest evidence to the strongest.
enum class Suspicion { kNone, kCorruptAlarm, kOutvoted };

// What the ranking rests on, beside the standings.
struct RankingNotes {
  std::vector<Suspicion> suspicions;  // of each copy
  bool is_tie = false;                // between the best two histories
};

// The alarm may not have reached the marked member's own disk.
bool HasCorruptAlarm(const Copy& copy, const std::vector<Copy>& all);

// Sets the recommendation, the reasons, the warnings and the divergence.
void ExplainRanking(const RankingNotes& notes, Comparison& comparison);

}  // namespace rescue::etcd
