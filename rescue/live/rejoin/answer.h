// The plan and the result of `rejoin`, for people and as JSON.
#pragma once

#include "rescue/live/rejoin/rejoin.h"
#include "rescue/repair/report/answer.h"

namespace rescue::rejoin {

// Both need Outcome::plan.
std::vector<report::AnswerLine> DescribePlan(const Outcome& outcome, bool lists_keys = false);
std::vector<report::AnswerLine> DescribeResult(const Outcome& outcome);

// For a run that has failed after the old data was moved; otherwise empty.
std::vector<report::AnswerLine> DescribeKeptData(const Outcome& outcome);

nlohmann::json ToJson(const Outcome& outcome, const Status& status);

}  // namespace rescue::rejoin
