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

std::string UnsetVariables(const Etcdctl& etcdctl) {
  std::string words = "-u ETCDCTL_ENDPOINTS -u ETCDCTL_CACERT -u ETCDCTL_CERT -u ETCDCTL_KEY";
  if (etcdctl.tls.contains("--insecure")) words += " -u ETCDCTL_INSECURE_SKIP_TLS_VERIFY";
  if (!etcdctl.user.empty()) words += " -u ETCDCTL_USER";
  // etcdctl 3.3 needs this variable, and 3.6 warns about it.
  return words + " ${ETCDCTL_API:+ETCDCTL_API=3}";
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
  if (etcdctl.program.empty() || etcdctl.uses_member_url) {
    if (etcdctl.program.empty()) etcdctl.program = "etcdctl";
    if (client_url.empty() && node.clients && !node.clients->listen_urls.empty()) {
      client_url = node.clients->listen_urls.front();
    }
    // Only the operator's variables can lead to this etcd.
    if (client_url.empty() && etcdctl.tls.empty()) return etcdctl;
    etcdctl.uses_member_url = false;
    etcdctl.endpoint = IsUsual(client_url) ? "" : client_url;
    if (client_url.starts_with("https") && etcdctl.tls.empty()) {
      etcdctl.tls = "--cacert=CA_FILE --cert=CERT_FILE --key=KEY_FILE";
    }
  }
  if (etcdctl.exec.empty() && !node.kind->procedures.etcdctl.ignores_variables) {
    etcdctl.environment = UnsetVariables(etcdctl);
  }
  return etcdctl;
}

std::string Format(const Etcdctl& etcdctl, bool reads_input) {
  std::string command = etcdctl.exec;
  if (!command.empty()) {
    // etcdctl asks for the user's password, for which it needs a terminal in a container too.
    command += reads_input ? " -i " : etcdctl.user.empty() ? " " : " -it ";
  }
  if (!etcdctl.environment.empty()) command += fmt::format("env {} ", etcdctl.environment);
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
