// Asks the program's decision code again about what a recording has observed.
#pragma once

#include "tests/checks/decisions/recording.h"

namespace rescue::decisions {

// Returns the command with today's `advice`, `apply` and `prints`.
Command Replay(Command command, const Recording& recording);

// "cause member-emptied, next [rejoin]"
std::string Describe(const Advice& advice);

}  // namespace rescue::decisions
