#include "rescue/advice/node/etcdctl.h"

#include "rescue/advice/node/address.h"
#include "rescue/common/base/command.h"

namespace rescue::node {
namespace {

// What etcdctl tries by itself.
bool IsUsual(std::string_view url) {
  return url == "http://127.0.0.1:2379" || url == "http://localhost:2379";
}

// The same etcd by way of loopback; empty when it listens on other addresses only.
std::string LocalUrl(const std::vector<std::string>& urls) {
  for (const std::string& url : urls) {
    const std::size_t scheme = url.find("://");
    const std::size_t port = url.rfind(':');
    if (scheme == std::string::npos || port <= scheme) continue;
    const std::string host = url.substr(scheme + 3, port - scheme - 3);
    if (host == "localhost" || host == "127.0.0.1" || host == "[::1]") return url;
    if (host == "0.0.0.0" || host == "[::]") {
      return fmt::format("{}://127.0.0.1{}", url.substr(0, scheme), url.substr(port));
    }
  }
  return {};
}

}  // namespace

const NodeKind& WithArguments(const NodeKind& kind, const Manifest& etcd, const Variables& files) {
  const auto& urls = etcd.listen_client_urls;
  if (kind.procedures.told == Told::kByRow || (urls.empty() && !etcd.tls.contains("cert-file"))) {
    // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
    return kind;
  }
  const auto option = [&](std::string_view name, const char* flag) -> std::string {
    const auto inside = etcd.tls.find(flag);
    if (inside == etcd.tls.end()) return {};
    std::string path = inside->second;
    if (kind.procedures.told == Told::kOnHost) {
      const auto seen = files.find(flag);
      path = seen != files.end() ? "/" + seen->second : HostPath(etcd, path).value_or(path);
    }
    return fmt::format(" --{}={}", name, ShellWord(path));
  };
  Etcdctl etcdctl = kind.procedures.etcdctl;
  if (etcdctl.program.empty()) etcdctl.program = "etcdctl";
  const std::string local = LocalUrl(urls);
  etcdctl.uses_member_url = local.empty();
  etcdctl.endpoint = IsUsual(local) ? "" : local;
  etcdctl.tls.clear();
  const auto is_secure = [](const std::string& url) { return url.starts_with("https"); };
  if (urls.empty() || std::ranges::any_of(urls, is_secure)) {
    const std::string ca = option("cacert", "trusted-ca-file");
    // Without this flag, the CA of etcd's certificate is unknown.
    const std::string options = (ca.empty() ? " --insecure-skip-tls-verify" : ca) +
                                option("cert", "cert-file") + option("key", "key-file");
    etcdctl.tls = options.substr(1);
  }
  return WithEtcdctl(kind, etcdctl);
}

Etcdctl ResolveEtcdctl(const NodeKind& kind, std::string_view client_url) {
  Etcdctl etcdctl = kind.procedures.etcdctl;
  const bool is_unknown = etcdctl.program.empty();
  if (!kind.procedures.compacts) {
    const std::string host = Printable(HostOfUrl(client_url), 100);
    const StandIn address[] = {{"ADDRESS", host}};
    etcdctl.program = FillIn(etcdctl.program, address);
  }
  if (!is_unknown && !etcdctl.uses_member_url) return etcdctl;
  if (is_unknown) {
    etcdctl.program = "etcdctl";
    // An operator whose etcd listens on another loopback port has set ETCDCTL_ENDPOINTS.
    etcdctl.has_endpoint_variable =
        etcdctl.user.empty() && client_url.starts_with("http://127.0.0.1:") && !IsUsual(client_url);
  }
  etcdctl.uses_member_url = false;
  etcdctl.endpoint = etcdctl.has_endpoint_variable || IsUsual(client_url) ? "" : client_url;
  if (client_url.starts_with("https") && etcdctl.tls.empty()) {
    etcdctl.tls = "--cacert=CA_FILE --cert=CERT_FILE --key=KEY_FILE";
  }
  return etcdctl;
}

std::string EtcdctlFor(const NodeKind& kind, std::string_view client_url, bool reads_input) {
  const Etcdctl etcdctl = ResolveEtcdctl(kind, client_url);
  std::string command = etcdctl.exec;
  if (!command.empty()) {
    // etcdctl asks for the user's password, for which it needs a terminal in a container too.
    command += reads_input ? " -i " : etcdctl.user.empty() ? " " : " -it ";
  }
  command += etcdctl.program;
  if (!etcdctl.endpoint.empty()) command += " --endpoints=" + ShellWord(etcdctl.endpoint);
  if (!etcdctl.tls.empty()) command += " " + etcdctl.tls;
  if (!etcdctl.user.empty()) command += " --user " + ShellWord(etcdctl.user);
  return command;
}

}  // namespace rescue::node
