// Which consoles the wizard uses, and what each of them is assumed to be capable of.
#pragma once

#include "tui/console.h"
#include "tui/wizard.h"

namespace rescue::tui {

// Returns at least one console. It also selects the process's locale, which ncurses encodes by.
std::vector<ConsoleOptions> ConsolesFor(const WizardOptions& options);

}  // namespace rescue::tui
