// The core of the screen that shows a plan: what is kept, what is at risk or lost, and what
// changes.
#pragma once

#include "rescue/repair/report/answer.h"

namespace rescue::report {

// Returns what a restore has beyond its backup, as the end of a sentence; may be empty.
std::string DescribeReplay(const Outcome& outcome);

// The lines `kept`, `lost`, `may return` and `at risk`. Only a real loss is red.
std::vector<AnswerLine> FactLines(const etcd::PlanFacts& facts);

// The line `from`, and FactLines. After an apply, a loss is repeated unless the operator has just
// seen it.
std::vector<AnswerLine> PromiseLines(const Outcome& outcome);

// `outcome` must have a plan.
std::vector<AnswerLine> PlanSummary(const Outcome& outcome);

}  // namespace rescue::report
