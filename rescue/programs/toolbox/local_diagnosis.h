// Private to this library: diagnoses the members of one cluster that are on this machine, for
// `diagnose` and `next`.
#pragma once

#include "rescue/repair/report/local_cluster.h"

namespace rescue::cli {

struct DiagnosedEtcd {
  std::string directory = {};
  report::Outcome outcome = {};
  Status status = {};
};

struct DiagnosedCluster {
  node::LocalCluster local = {};
  std::vector<DiagnosedEtcd> members = {};  // never empty
  std::optional<report::LocalPlan> plan = {};

  // Those of the members that have a diagnosis.
  report::MemberOutcomes outcomes() const;
};

using Diagnoser = std::function<DiagnosedEtcd(const std::string& directory)>;

// Diagnoses each member, and puts the most urgent one first.
DiagnosedCluster DiagnoseCluster(node::LocalCluster local, const Diagnoser& diagnose);
// For a directory that the operator has named, which stays first. The other members are diagnosed
// only if its cure depends on them.
DiagnosedCluster DiagnoseAround(DiagnosedEtcd named, const Diagnoser& diagnose);

// Orders by report::IsMoreUrgent. One that could not be diagnosed counts as a warning.
bool IsWorse(const DiagnosedEtcd& a, const DiagnosedEtcd& b);

// Returns the line that tells this cluster from the others on the machine.
std::string DirectoriesLine(const node::LocalCluster& cluster);

// Returns the first document, with the others under "other_etcds".
nlohmann::json WithOtherEtcds(std::vector<nlohmann::json> documents);

}  // namespace rescue::cli
