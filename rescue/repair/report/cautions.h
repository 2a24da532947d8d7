// What the operator has to know beside a plan's facts. Every interface shows all of these lines, and
// only lays them out.
#pragma once

#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::report {

// Says whether the database is compacted, and whether etcd will refuse writes.
void SayQuota(const Outcome& outcome, std::vector<AnswerLine>& lines);

// Before the consent to a plan. A warning about the other members is the first line.
std::vector<AnswerLine> CautionsOfPlan(const Outcome& outcome);

// After it was applied, and before its steps.
std::vector<AnswerLine> CautionsOfResult(const Outcome& outcome);

}  // namespace rescue::report
