// The systemd service and timer that `check --print-unit` prints.
#pragma once

#include "rescue/programs/toolbox/words.h"

namespace rescue::cli {

// The service runs the command that was typed. Its paths are made absolute, because systemd starts
// it in the root directory.
std::string CheckUnits(const Typed& typed);

}  // namespace rescue::cli
