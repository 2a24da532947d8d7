// Adds what this running node shows to an observation (observe/live_source.h).
#pragma once

#include "rescue/live/cluster/live_members.h"
#include "rescue/live/local/etcd_log.h"
#include "rescue/repair/observe/live_source.h"

namespace rescue::live {

// A second observation with the same source reuses the other members' answers, unless the local
// etcd is running. For a disk, only its logs are read.
class NodeSource final : public observe::LiveSource {
 public:
  void FindProcess(observe::Observation& observation) override;
  void ReadLog(observe::Observation& observation) override;
  void RunInNetwork(observe::Observation& observation, const std::function<void()>& work) override;
  void ProbeMembers(observe::Observation& observation) override;
  node::Resolver ResolverOf(const datadir::Target& target) override;
  void CompleteConfiguration(observe::Observation& observation) override;
  observe::LiveCertificateProblems CheckCertificates(
      const observe::Observation& observation) override;
  void CompareMembers(observe::Observation& observation) override;
  void PrepareChoice(observe::Observation& observation) override;
  bool AskClusterStates(observe::Observation& observation) override;

 private:
  void ProbeOnce(observe::Observation& observation);

  LocalProcess process_;
  EtcdLog log_;
  MemberSurvey survey_;
  bool is_surveyed_ = false;     // in this observation or an earlier one
  bool has_old_survey_ = false;  // from an earlier observation
};

}  // namespace rescue::live
