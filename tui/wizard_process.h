// The wizard as a process: what it takes from the machine at its start, and prints at its end.
#pragma once

#include "rescue/common/base/unique_fd.h"
#include "tui/console.h"
#include "tui/wizard.h"

namespace rescue::tui {

// Returns the consoles to use, at least one, with what each is assumed to be capable of. It also
// selects the process's locale, which ncurses encodes by.
std::vector<ConsoleOptions> ConsolesFor(const WizardOptions& options);

// Blocks the signals that the wizard handles, and returns a signalfd for them.
UniqueFd WatchWizardSignals();

// Prints the steps after an apply or undo on standard output, because the screens are gone by then.
void PrintNextSteps(const Model& model);

}  // namespace rescue::tui
