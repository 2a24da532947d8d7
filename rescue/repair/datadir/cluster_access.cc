#include "rescue/repair/datadir/cluster_access.h"

namespace rescue::datadir {

std::string FormatAccess(const ClusterAccess& access) {
  std::vector<std::string> words;
  const auto add = [&](std::string_view option, const std::string& value) {
    if (!value.empty()) words.push_back(fmt::format("{}={}", option, ShellWord(value)));
  };
  add("--endpoints", fmt::format("{}", fmt::join(access.endpoints, ",")));
  add("--cacert", access.tls.cacert);
  add("--cert", access.tls.cert);
  add("--key", access.tls.key);
  if (access.tls.insecure_skip_tls_verify) words.emplace_back("--insecure-skip-tls-verify");
  return fmt::format("{}", fmt::join(words, " "));
}

}  // namespace rescue::datadir
