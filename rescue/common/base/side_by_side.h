// Work that mostly waits (for disks), done side by side.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

// Calls act(0) to act(count - 1), up to `at_once` at a time, and returns when all have returned.
// An exception is passed on.
// Signals that wait for this thread (signals_wait.h) have to be held back by the caller.
void SideBySide(std::size_t count, const std::function<void(std::size_t)>& act,
                std::size_t at_once = 16);

}  // namespace rescue
