// The options with which the operator says how the cluster is reached. Printed commands repeat them.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::datadir {

// etcd enables authentication only if this user exists, and has the root role.
inline constexpr std::string_view kRootUser = "root";

// PEM files on this machine, named like etcdctl's options. Any of them may be empty.
struct TlsFiles {
  std::string cacert = {};
  std::string cert = {};
  std::string key = {};
  bool insecure_skip_tls_verify = false;
};

// How the operator says that the cluster is reached. What is empty comes from the node.
struct ClusterAccess {
  std::vector<std::string> endpoints = {};  // client URLs
  TlsFiles tls = {};
};

// Returns the options that give another command the same access.
std::vector<CommandOption> OptionsOf(const ClusterAccess& access);

}  // namespace rescue::datadir
