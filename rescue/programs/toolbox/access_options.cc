#include "rescue/programs/toolbox/access_options.h"

namespace rescue::cli {

void AddAccessOptions(CLI::App& command, datadir::ClusterAccess& access) {
  const auto add_file = [&](const char* name, std::string& path, const char* help) {
    return command.add_option(name, path, help)->type_name("FILE");
  };
  Group(command, "Cluster");
  command.add_option("--endpoints", access.endpoints, "client URLs of running members")
      ->type_name("URL")
      ->delimiter(',')
      ->allow_extra_args(false);
  add_file("--cacert", access.tls.cacert, "CA certificate that signed the members' certificates");
  CLI::Option* const cert = add_file("--cert", access.tls.cert, "client certificate");
  add_file("--key", access.tls.key, "private key of the client certificate")->needs(cert);
  cert->needs("--key");
  Group(command, "Cluster", /*for_experts=*/true);
  command.add_flag("--insecure-skip-tls-verify", access.tls.insecure_skip_tls_verify,
                   "accept any server certificate; at worst, an impostor gets the password");
}

datadir::ClusterAccess WithSchemes(datadir::ClusterAccess access) {
  const datadir::TlsFiles& tls = access.tls;
  const bool has_tls = !tls.cacert.empty() || !tls.cert.empty() || tls.insecure_skip_tls_verify;
  for (std::string& url : access.endpoints) {
    if (!url.contains("://")) url.insert(0, has_tls ? "https://" : "http://");
  }
  return access;
}

}  // namespace rescue::cli
