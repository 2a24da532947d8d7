// What only a running node adds to an observation: etcd's process, its log, and the answers of the
// members. The toolbox passes in live::NodeSource. This base class adds nothing, which is all that
// the agent has: the log and the other members then count as not checked.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/advice/node/address.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::observe {

class NodeView;
struct Options;

struct LiveCertificateProblems {
  std::vector<causes::CertificateProblem> in_files;
  std::vector<causes::CertificateProblem> not_reloaded;
  std::vector<causes::CertificateProblem> in_handshakes;
};

// One observation in progress.
struct Observation {
  const datadir::Target& target;  // without `data` if its directory could not be opened
  const Options& options;
  const NodeView& node;
  const etcd::Findings* findings = nullptr;  // null until the data is read, and if that fails
  causes::Observations seen = {};

  bool has_data() const { return seen.data.state == causes::DataState::kPresent; }
  // Adds the keys to the summary of the data, unless it has them. That reads the whole database.
  void ReadKeys();
};

// Observe() calls the functions in this order. A source may serve several observations of the same
// member, one after the other.
class LiveSource {
 public:
  virtual ~LiveSource() = default;

  virtual void FindProcess(Observation& /*observation*/) {}
  virtual void ReadLog(Observation& /*observation*/) {}
  // Runs `work` in etcd's network. The remaining functions are called from there.
  virtual void RunInNetwork(Observation& /*observation*/, const std::function<void()>& work) {
    work();
  }
  // Sets Observations::self and Observations::others. The base class lists them as not probed.
  virtual void ProbeMembers(Observation& observation);
  // Returns how the target's node resolves host names, or null if that is unknown.
  virtual node::Resolver ResolverOf(const datadir::Target& /*target*/) { return {}; }
  virtual void CompleteConfiguration(Observation& /*observation*/) {}
  virtual LiveCertificateProblems CheckCertificates(const Observation& /*observation*/) {
    return {};
  }
  // Finds out whether the members serve reads, and compares their hashes.
  virtual void CompareMembers(Observation& /*observation*/) {}
  // Asks for what a choice between copies needs, and for what a rejoin needs from this machine.
  virtual void PrepareChoice(Observation& /*observation*/) {}
  // Asks the members that have a leader what a rejoin depends on. Returns whether there are any.
  virtual bool AskClusterStates(Observation& /*observation*/) { return false; }
};

}  // namespace rescue::observe
