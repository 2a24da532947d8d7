// What the observations say about a rejoin of this member. Private to this library.
#pragma once

#include "rescue/advice/causes/situation.h"

namespace rescue::causes {

// Situation::home must be set.
RejoinFacts FactsForRejoin(const Situation& s);

}  // namespace rescue::causes
