// Tells GuardData (common/base/step_guard.h) what is proven about this member's data, for the cures
// that destroy it. Private to this library.
#pragma once

#include "rescue/advice/causes/situation.h"

namespace rescue::causes {

// Returns whether it is proven that replacing this member loses nothing.
bool IsDataSafe(const Situation& s);

// Returns Commands::rejoin with the protection that this member's data needs.
Steps GuardReplacement(const Situation& s);

// Returns the step that changes how etcd is started. In a container, that takes a new one.
Steps Reconfigure(const Situation& s, Prose sentence);

}  // namespace rescue::causes
