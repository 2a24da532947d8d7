// What terminfo says about a terminal type. By itself, because <term.h> makes macros of ordinary
// words ("columns", "lines").
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::tui {

// And clear its screen; false also for a type that terminfo does not have.
bool CanMoveCursor(const std::string& type);

}  // namespace rescue::tui
