// The core of the screen that shows a plan: what is kept, what is at risk or lost, what changes,
// and what was checked.
#pragma once

#include "rescue/report/answer.h"

namespace rescue::report {

// `outcome` must have a plan. `survivor` is the name to show for the surviving member.
std::vector<AnswerLine> PlanSummary(const Outcome& outcome, std::string_view survivor);

}  // namespace rescue::report
