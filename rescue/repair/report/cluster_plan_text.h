// The answer of `compare` for the reports of a cluster's nodes.
#pragma once

#include "rescue/advice/causes/cluster_plan.h"
#include "rescue/repair/report/answer.h"

namespace rescue::report {

// `all` is the comparison of every member that has data.
std::vector<AnswerLine> Answer(const causes::ClusterPlan& plan, const etcd::Comparison& all);

}  // namespace rescue::report
