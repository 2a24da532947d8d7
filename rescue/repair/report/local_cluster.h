// One diagnosis and one plan for the members of a cluster that share a machine. The plan is the one
// that `compare` makes from the members' reports. Pure.
#pragma once

#include "rescue/advice/causes/cluster_plan.h"
#include "rescue/advice/node/local_members.h"
#include "rescue/repair/report/answer.h"

namespace rescue::report {

// The outcomes of `diagnose`, one for each member. Each must have a diagnosis.
using MemberOutcomes = std::vector<const Outcome*>;

// Returns whether the cure depends on a choice between the members' data.
bool NeedsClusterPlan(const MemberOutcomes& members);

// The commands are typed on this machine.
struct LocalPlan {
  causes::ClusterPlan plan;
  std::vector<causes::ClusterPlan> otherwise;  // to keep another history, or a recovered member
};
// Returns nullopt if a member has no report, or if the plan would only ask for further diagnoses.
std::optional<LocalPlan> PlanLocalCluster(const MemberOutcomes& members,
                                          const node::LocalCluster& cluster);

// Returns whether `a` comes before `b`: the worse one, and then the one that has a cure of its own.
bool IsMoreUrgent(const causes::Diagnosis& a, const causes::Diagnosis& b);

// Returns the first member's diagnosis, with the problems of the others as further causes.
causes::Diagnosis MergeDiagnoses(const MemberOutcomes& members);

// States what is wrong with each member, and then the plan.
std::vector<AnswerLine> Answer(const MemberOutcomes& members, const LocalPlan& local);

}  // namespace rescue::report
