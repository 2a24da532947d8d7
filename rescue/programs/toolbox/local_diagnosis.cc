#include "rescue/programs/toolbox/local_diagnosis.h"

#include <nlohmann/json.hpp>
#include <ranges>

#include "rescue/advice/procedures/local_steps.h"
#include "rescue/live/local/running_etcds.h"

namespace rescue::cli {
namespace {

// Makes the plan if one is needed, after it has diagnosed the `remaining` members too.
void CompleteCluster(DiagnosedCluster& cluster, const node::LocalCluster& remaining,
                     const Diagnoser& diagnose) {
  if (cluster.local.size() > 1 && report::NeedsClusterPlan(cluster.outcomes())) {
    for (const node::LocalMember& member : remaining) {
      if (member.has_data || !member.lacks_container()) {
        cluster.members.push_back(diagnose(member.directory));
      }
    }
    // A member that could not be diagnosed may have the best data.
    if (const auto outcomes = cluster.outcomes(); outcomes.size() == cluster.members.size()) {
      cluster.plan = report::PlanLocalCluster(outcomes, cluster.local);
    }
  }
  for (DiagnosedEtcd& member : cluster.members) {
    if (!member.outcome.diagnosis) continue;
    procedures::RewriteForThisMachine(*member.outcome.diagnosis, cluster.local);
  }
}

}  // namespace

report::MemberOutcomes DiagnosedCluster::outcomes() const {
  report::MemberOutcomes diagnosed;
  for (const DiagnosedEtcd& member : members) {
    if (member.outcome.diagnosis) diagnosed.push_back(&member.outcome);
  }
  return diagnosed;
}

DiagnosedCluster DiagnoseCluster(node::LocalCluster local, const Diagnoser& diagnose) {
  DiagnosedCluster cluster{.local = std::move(local)};
  // The volume of a container that is gone may be that of a member that was removed on purpose. It
  // matters only if a copy has to be chosen.
  node::LocalCluster without_container;
  for (const node::LocalMember& member : cluster.local) {
    if (member.lacks_container()) {
      without_container.push_back(member);
    } else {
      cluster.members.push_back(diagnose(member.directory));
    }
  }
  std::ranges::sort(cluster.members, {}, &DiagnosedEtcd::directory);
  CompleteCluster(cluster, without_container, diagnose);
  std::ranges::stable_sort(cluster.members, IsWorse);
  return cluster;
}

DiagnosedCluster DiagnoseAround(DiagnosedEtcd named, const Diagnoser& diagnose) {
  DiagnosedCluster cluster{.local = node::FindLocalCluster(named.directory)};
  cluster.members.push_back(std::move(named));
  if (!std::ranges::all_of(cluster.local, &node::LocalMember::is_configured)) {
    cluster.local.resize(1);
  }
  CompleteCluster(cluster, {cluster.local.begin() + 1, cluster.local.end()}, diagnose);
  if (!cluster.plan) cluster.members.resize(1);
  return cluster;
}

bool IsWorse(const DiagnosedEtcd& a, const DiagnosedEtcd& b) {
  static const causes::Diagnosis kUndiagnosed = [] {
    causes::Diagnosis diagnosis;
    diagnosis.causes = {{.severity = causes::Severity::kWarning}};
    return diagnosis;
  }();
  return report::IsMoreUrgent(a.outcome.diagnosis ? *a.outcome.diagnosis : kUndiagnosed,
                              b.outcome.diagnosis ? *b.outcome.diagnosis : kUndiagnosed);
}

std::string DirectoriesLine(const node::LocalCluster& cluster) {
  std::vector<std::string> directories;
  for (const node::LocalMember& member : cluster) {
    if (!member.lacks_container()) directories.push_back(Printable(member.directory, 400));
  }
  std::ranges::sort(directories);
  return fmt::format("{}:", fmt::join(directories, ", "));
}

nlohmann::json WithOtherEtcds(std::vector<nlohmann::json> documents) {
  nlohmann::json first = std::move(documents.front());
  for (nlohmann::json& other : documents | std::views::drop(1)) {
    first["other_etcds"].push_back(std::move(other));
  }
  return first;
}

}  // namespace rescue::cli
