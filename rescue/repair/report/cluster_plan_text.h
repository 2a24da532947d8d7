// The answer of `compare` for the reports of a cluster's nodes.
#pragma once

#include "rescue/advice/causes/cluster_plan.h"
#include "rescue/repair/report/answer.h"

namespace rescue::report {

// Adds the block for one history: its members, its last change, and what keeping it loses.
void SayChoice(const etcd::Comparison& comparison, const etcd::Choice& choice,
               std::vector<AnswerLine>& lines);

// If the plan needs a choice, the caller adds the blocks. `all` is the comparison of every member that has data.
std::vector<AnswerLine> Answer(const causes::ClusterPlan& plan, const etcd::Comparison& all);

}  // namespace rescue::report
