#include "rescue/live/local/etcd_network.h"

#include <ranges>

#include "rescue/advice/node/local_members.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/live/local/local_etcd.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/repair/observe/listed_members.h"

namespace rescue::live {
namespace {

// Returns 0 if no etcd that can be seen has the directory.
pid_t FindEtcdProcess(const datadir::Target& target) {
  if (!target.data) return 0;
  LocalEtcd local(target);
  return local.Look() == LocalEtcd::State::kForeignHolder ? 0 : local.process().id();
}

// The containers of one Compose file share a network and its names. Another project may have the
// same names.
pid_t FindOtherMembersProcess(const datadir::Target& target) {
  const std::vector<raftlog::Member> others = observe::ConfiguredMembers(*target.manifest()).others;
  const node::LocalCluster cluster = node::FindLocalCluster(target.name);
  for (const node::Running& running : node::RunningEtcds()) {
    if (compat::Contains(others, running.manifest.initial_advertise_peer_urls,
                         &raftlog::Member::peer_urls) &&
        compat::Contains(cluster, "/" + running.data_directory, &node::LocalMember::directory) &&
        !host::SharesNetworkWith(running.process)) {
      return running.process;
    }
  }
  return 0;
}

// kubelet writes a line with the pod's address and its host name.
std::string FindPodAddress(std::string_view hosts, const std::string& pod) {
  for (const auto line : std::views::split(hosts, '\n')) {
    const std::vector<std::string> words = WordsOf(std::string(std::string_view(line)));
    if (words.size() > 1 && words[1].substr(0, words[1].find('.')) == pod) return words[0];
  }
  return {};
}

// The runtime keeps each sandbox's resolv.conf beside a file with its host name.
std::string FindPodResolver(const node::NodeFiles& files, const node::EtcdPod& pod) {
  constexpr std::string_view kSandboxes[] = {
      "/run/containers/storage/overlay-containers/*/userdata",
      "/var/lib/containerd/io.containerd.grpc.v1.cri/sandboxes/*"};
  for (const std::string_view pattern : kSandboxes) {
    for (const std::string& sandbox : files.PathsOf(pattern)) {
      const auto read = [&](const char* name) {
        const auto bytes = ReadWhole(files.view(), JoinPath(sandbox, name), kMiB);
        return bytes ? std::string(AsText(*bytes)) : std::string();
      };
      if (Trimmed(read("hostname")) != pod.name) continue;
      std::string resolver = read("resolv.conf");
      if (resolver.contains(fmt::format(" {}.svc.", pod.name_space))) return resolver;
    }
  }
  return files.Text("/etc/resolv.conf").value_or("");
}

// CRI-O starts no pause process, so while etcd is down, no process is in the pod's network.
std::optional<host::Network> FindNetworkOfIdlePod(const node::EtcdPod& pod) {
  const auto root = MachineFiles();
  const node::NodeFiles files(*root, node::KindOf("service"),
                              pod.directory.starts_with("host/") ? "host" : "");
  const auto hosts = ReadWhole(*root, JoinPath(pod.directory, "etc-hosts"), kMiB);
  if (!hosts) return std::nullopt;
  std::vector<std::string> namespaces;
  for (const char* const folder : {"/run/netns", "/var/run/netns"}) {
    for (const std::string& name : files.Names(folder)) {
      namespaces.push_back("/" + JoinPath(files.PathOf(folder).value_or(""), name));
    }
  }
  return host::NetworkWithAddress(FindPodAddress(AsText(*hosts), pod.name), namespaces,
                                  {std::string(AsText(*hosts)), FindPodResolver(files, pod)});
}

}  // namespace

std::optional<host::Network> FindEtcdNetwork(const datadir::Target& target, Outlives outlives) {
  if (target.is_copy()) return std::nullopt;
  const pid_t process = FindEtcdProcess(target);
  if (target.node && target.node->layout.pod) {
    const node::EtcdPod& pod = *target.node->layout.pod;
    const std::string hosts = fmt::format("/{}/etc-hosts", pod.directory);
    auto network = host::NetworkOf(process, hosts);
    if (network) return network;
    const pid_t sandbox = node::SandboxOf(pod);
    return sandbox != 0 || process != 0 ? host::NetworkOf(sandbox, hosts)
                                        : FindNetworkOfIdlePod(pod);
  }
  if (process != 0 && (outlives == Outlives::kNothing || host::SharesNetworkWith(process))) {
    return host::NetworkOf(process);
  }
  const bool is_container =
      process != 0 || target.places.host.supervisor() == node::Supervisor::kContainer;
  // If this program runs in a container, the node's init process has the names of a stopped etcd.
  const bool is_outside = target.node && target.node->layout.data_directory.starts_with("host/");
  if (!is_container && is_outside && host::SharesNetworkWith(1)) return host::NetworkOf(1);
  if (!is_container || target.manifest() == nullptr) return std::nullopt;
  return host::NetworkOf(FindOtherMembersProcess(target));
}

}  // namespace rescue::live
