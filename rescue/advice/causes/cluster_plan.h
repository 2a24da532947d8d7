// The plan for a whole cluster, from the reports of its nodes. Pure.
//
// It keeps the history that etcd::Compare ranks first, unless the operator names another. Within
// it, an intact majority is started, and otherwise the best copy is recovered. All other members are
// replaced. Where the operator has to choose, there is no plan until they have.
#pragma once

#include "rescue/advice/causes/member_report.h"
#include "rescue/etcd/compare/compare_members.h"

namespace rescue::causes {

struct NodeReport {
  MemberReport member;
  etcd::Copy data;        // empty if the member has none
  std::string file = {};  // the name of the report's file
};

struct ClusterPlan {
  std::string summary;          // a sentence
  etcd::Comparison comparison;  // of the members that have data
  std::string kept;             // the label of the best copy; empty if no data is usable
  bool needs_choice = false;    // Nothing is kept then, and the caller adds the steps to choose.
  std::vector<std::string> started;   // the labels of an intact majority, which needs no rescue
  std::vector<etcd::Choice> choices;  // if no copy has all writes
  std::vector<std::string> lost;
  Steps note;                 // on objects that the kept history may have deleted
  std::string question;       // about the members without a report; apply asks it again
  bool accepts_loss = false;  // a command has an --accept option
  std::vector<Steps> steps;   // in order
  std::vector<Steps> later;   // once etcd serves
};

// Returns the node's data with what its report adds, such as whether it can be repaired.
etcd::Copy CopyOf(const NodeReport& report);

// `keep` is the label of the copy that the operator has chosen. Returns nullopt if the reports are
// not from the nodes of one cluster.
std::optional<ClusterPlan> PlanCluster(const std::vector<NodeReport>& reports,
                                       std::string_view keep = {});

nlohmann::json ToJson(const ClusterPlan& plan);

}  // namespace rescue::causes
