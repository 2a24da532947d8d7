#include "rescue/repair/datadir/cluster_access.h"

namespace rescue::datadir {

std::vector<CommandOption> OptionsOf(const ClusterAccess& access) {
  std::vector<CommandOption> options;
  const auto add = [&](const char* name, const std::string& value) {
    if (!value.empty()) options.push_back({name, value});
  };
  add("--endpoints=", fmt::format("{}", fmt::join(access.endpoints, ",")));
  add("--cacert=", access.tls.cacert);
  add("--cert=", access.tls.cert);
  add("--key=", access.tls.key);
  if (access.tls.insecure_skip_tls_verify) options.push_back({"--insecure-skip-tls-verify"});
  return options;
}

}  // namespace rescue::datadir
