// Reads the next steps back from the report that is kept beside the undo journal.
#pragma once

#include "rescue/repair/report/markdown.h"

namespace rescue::report {

// Returns the items of NextSteps (next_steps.h) that the report holds. If etcd `runs`, those that
// start it are left out.
std::vector<Steps> StepsOf(const KeptReport& report, bool runs);

}  // namespace rescue::report
