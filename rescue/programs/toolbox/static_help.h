// The help of the static binary, which cannot use disks or a TPM.
#pragma once

#include "rescue/programs/toolbox/words.h"

namespace rescue::cli {

// Hides the command, or its options and examples, if they need a disk or a TPM. They are still
// parsed, so that using one says which build is needed.
void HideDisksInHelp(CLI::App& command);

}  // namespace rescue::cli
