// The core of the screen that shows a plan: what is kept, what is at risk or lost, and what
// changes.
#pragma once

#include "rescue/repair/report/answer.h"

namespace rescue::report {

// `outcome` must have a plan.
std::vector<AnswerLine> PlanSummary(const Outcome& outcome);

}  // namespace rescue::report
