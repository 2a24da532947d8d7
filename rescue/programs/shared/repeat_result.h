// Keeps the result of a job visible on serial consoles while the machine stays on.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::cli {

// Prints `lines` again from time to time (secret/reminder.h), and whenever Enter is pressed. Returns
// at SIGTERM or SIGINT, or at once if none of the `consoles` can be detached.
void RepeatResult(const std::vector<std::string>& consoles, const std::vector<std::string>& lines);

}  // namespace rescue::cli
