// Makes a recording from the plays of a real scene.
//
// A play has the form of a recording, but with every command that was run, everything that was
// observed, and the real program's output in `prints`. It has no advice.
#pragma once

#include "tests/checks/decisions/recording.h"

namespace rescue::decisions {

// Keeps each different piece of advice of the first play once, in a short form. What another play
// lacks is marked as depending on timing. Fails if a replay differs from the real output.
Result<Recording> Condense(const std::vector<Recording>& plays);

// Fails if the play lacks advice that the recording has.
Status CheckSameAdvice(const Recording& recording, const Recording& play);

}  // namespace rescue::decisions
