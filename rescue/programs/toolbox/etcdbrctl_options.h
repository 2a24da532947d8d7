// Private to this library: the options of `etcdbrctl restore` and `etcdbrctl initialize`, which our
// `initialize` takes too.
//
// Source: etcd-backup-restore v0.44, pkg/types/{snapstore,restorer,etcdconnection}.go and
// pkg/snapstore/utils.go.
#pragma once

#include "rescue/live/initialize/initialize.h"
#include "rescue/programs/toolbox/words.h"

namespace rescue::cli {

class EtcdbrctlOptions {
 public:
  // Call this after the command's own options were declared.
  void Declare(CLI::App& command, PlaceWords& places);

  // Puts what was given, and etcdbrctl's environment variables, into our own options. Errors
  // (kUsage): "bad-store", "bad-peer-url".
  Status Translate(session::ChangeRequest& change, unattended::InitializeRequest& wanted) const;

  bool has_provider() const { return !provider_.empty(); }
  // Returns a line for each option that was given and has no effect.
  std::vector<std::string> Notes() const;

 private:
  Result<std::string> LocateStore(unattended::InitializeRequest& wanted) const;
  Status TranslateMembers(etcd::PlanOptions& member, unattended::InitializeRequest& wanted) const;

  const CLI::App* command_ = nullptr;
  std::string provider_;
  std::string container_;
  std::string prefix_;
  std::string endpoint_;
  std::string initial_cluster_;
  std::vector<std::string> peer_urls_;
  bool skips_hash_check_ = false;
};

}  // namespace rescue::cli
