// Private to this library: inspect, plan, apply, verify and undo go the same way, from what was typed
// to their exit code.
#pragma once

#include "rescue/programs/toolbox/rescue_words.h"

namespace rescue::cli {

int Converse(session::Command command, RescueWords words, const Typed& typed);

}  // namespace rescue::cli
