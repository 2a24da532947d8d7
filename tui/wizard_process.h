// What the wizard does as a process, apart from its consoles.
#pragma once

#include "rescue/common/base/unique_fd.h"
#include "tui/model.h"

namespace rescue::tui {

// Blocks the signals that the wizard handles, and returns a signalfd for them.
UniqueFd WatchWizardSignals();

// Prints the steps after an apply or undo on standard output, because the screens are gone by then.
void PrintNextSteps(const Model& model);

}  // namespace rescue::tui
