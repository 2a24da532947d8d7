// The plan for a whole cluster, from the reports of its nodes. Pure.
//
// Of histories that have diverged, the one with the most writes is kept. Within it, an intact
// majority is started, and otherwise the best copy (etcd/inspect/compare_members.h) is recovered.
// All other members are replaced.
#pragma once

#include "rescue/causes/member_report.h"
#include "rescue/etcd/inspect/compare_members.h"

namespace rescue::causes {

struct NodeReport {
  MemberReport member;
  etcd::SurvivorSummary data;  // empty if the member has none
  std::string file = {};       // the name of the report's file
};

struct ClusterPlan {
  std::string summary;  // a sentence
  // Of the members with the history that is kept. It has no survivors if no data is usable.
  etcd::Comparison comparison;
  std::vector<std::string> lost;
  std::string question;       // about the members without a report; apply asks it again
  bool accepts_loss = false;  // a command has an --accept option
  std::vector<Steps> steps;   // in order
  std::vector<Steps> later;   // once etcd serves
};

// Returns nullopt if the reports are not from the nodes of one cluster.
std::optional<ClusterPlan> PlanCluster(const std::vector<NodeReport>& reports);

nlohmann::json ToJson(const ClusterPlan& plan);

}  // namespace rescue::causes
