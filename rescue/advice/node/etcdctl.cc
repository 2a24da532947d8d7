#include "rescue/advice/node/etcdctl.h"

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::string_view kInstallCrictl =
    "crictl is not installed: get it from the package or the release of cri-tools";
constexpr std::string_view kInstallEtcdctl =
    "etcdctl is not installed: get it from the etcd release of the same version";

// What etcdctl tries by itself.
bool IsUsual(std::string_view url) {
  return url == "http://127.0.0.1:2379" || url == "http://localhost:2379";
}

// The same etcd by way of loopback; empty when it listens on other addresses only.
std::string LocalUrl(const std::vector<std::string>& urls) {
  for (const std::string& url : urls) {
    const Url listener = Url::Of(url);
    if (listener.port.empty()) continue;
    if (IsLoopback(url)) return url;
    if (ListensEverywhere(url)) return Url{listener.scheme, "127.0.0.1", listener.port}.Text();
  }
  return {};
}

// Replaces the endpoint and the certificates by those of etcd's own arguments.
void FollowClientSettings(const Node& node, Told told, Etcdctl& etcdctl) {
  if (!node.clients || told == Told::kByRow) return;
  const std::vector<std::string>& urls = node.clients->listen_urls;
  const Variables& files =
      told == Told::kOnHost ? node.clients->files_on_host : node.clients->files_in_container;
  if (urls.empty() && !files.contains("cert-file")) return;
  const auto option = [&](std::string_view name, const std::string& flag) -> std::string {
    const auto file = files.find(flag);
    return file == files.end() ? "" : fmt::format(" --{}={}", name, ShellWord(file->second));
  };
  if (etcdctl.program.empty()) etcdctl.program = "etcdctl";
  const std::string local = LocalUrl(urls);
  etcdctl.uses_member_url = local.empty();
  etcdctl.endpoint = IsUsual(local) ? "" : local;
  etcdctl.tls.clear();
  const auto is_secure = [](const std::string& url) { return url.starts_with("https"); };
  if (urls.empty() || std::ranges::any_of(urls, is_secure)) {
    const ClientFiles& chosen = node.clients->chosen;
    std::string options = option("cacert", chosen.ca);
    // The CA of etcd's certificate is unknown. A container does not have the machine's CAs.
    if (options.empty() && !(chosen.has_system_ca && told == Told::kOnHost)) {
      options = " --insecure-skip-tls-verify";
    }
    options += chosen.cert.empty() ? " --cert=CERT_FILE --key=KEY_FILE"
                                   : option("cert", chosen.cert) + option("key", chosen.key);
    etcdctl.tls = Trimmed(options);
  }
}

Etcdctl EtcdctlOfKind(const Node& node, std::string_view address) {
  const EtcdctlTemplate& row = node.kind->procedures.etcdctl;
  const Words member = {{"address", {std::string(address)}}};
  Etcdctl etcdctl = {.exec = CommandFor(node, row.exec).shell,
                     .program = CommandFor(node, row.program, member).shell,
                     .endpoint = std::string(row.endpoint),
                     .tls = CommandFor(node, row.tls).shell,
                     .uses_member_url = row.uses_member_url,
                     .has_endpoint_variable = row.has_endpoint_variable};
  Told told = row.told;
  // A unit that runs etcd in a container has its etcdctl there, too.
  if (row.program.empty() && node.container.is_known() && node.clients) {
    etcdctl.exec = CommandFor(node, "{runtime} exec").shell;
    etcdctl.program = CommandFor(node, "{container} etcdctl").shell;
    told = Told::kInContainer;
  }
  FollowClientSettings(node, told, etcdctl);
  if (node.kubelet) {
    etcdctl.exec = node.kubelet->crictl + " exec";
    etcdctl.program = fmt::format("$({} --name '^etcd$') etcdctl", ListPodContainers(node));
  }
  return etcdctl;
}

void FollowInstalledPrograms(const Node& node, const InstalledPrograms& installed,
                             Etcdctl& etcdctl) {
  const KindProcedures& row = node.kind->procedures;
  const bool needs_crictl = node.kubelet || row.etcdctl.needs_crictl;
  if (needs_crictl && !HasCrictl(node)) etcdctl.install = kInstallCrictl;
  if (!node.clients) return;
  if (!etcdctl.install.empty()) {
    // The host's etcdctl reaches a static pod, which has the node's network.
    if (!installed.etcdctl.empty() && IsStaticPod(*node.kind) &&
        row.etcdctl.told == Told::kInContainer) {
      etcdctl = {.program = installed.etcdctl};
      FollowClientSettings(node, Told::kOnHost, etcdctl);
    }
    return;
  }
  const bool is_on_host = etcdctl.exec.empty() && node.supervisor() != Supervisor::kStatefulSet &&
                          (etcdctl.program.empty() || etcdctl.program == "etcdctl");
  if (!is_on_host) return;
  if (installed.etcdctl.empty()) {
    if (row.no_etcdctl.empty()) etcdctl.install = kInstallEtcdctl;
  } else if (!ParentPath(installed.etcdctl).empty()) {  // it is outside PATH
    etcdctl.uses_member_url = etcdctl.uses_member_url || etcdctl.program.empty();
    etcdctl.program = installed.etcdctl;
  }
}

}  // namespace

Etcdctl EtcdctlOf(const Node& node, std::string_view address) {
  Etcdctl etcdctl = EtcdctlOfKind(node, address);
  if (node.installed) FollowInstalledPrograms(node, *node.installed, etcdctl);
  etcdctl.user = node.login;
  return etcdctl;
}

Etcdctl ResolveEtcdctl(const Node& node, std::string_view client_url) {
  Etcdctl etcdctl = EtcdctlOf(node, Url::Of(client_url).host);
  const bool is_unknown = etcdctl.program.empty();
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

std::string Format(const Etcdctl& etcdctl, bool reads_input) {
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

bool IsEtcdctlPortable(const Node& node) {
  return !node.kubelet && node.kind->procedures.no_etcdctl.empty();
}

}  // namespace rescue::node
