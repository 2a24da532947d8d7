#include "rescue/live/local/etcd_network.h"

#include "rescue/advice/node/local_members.h"
#include "rescue/live/cluster/live_members.h"
#include "rescue/live/cluster/peer_probe.h"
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
    if (std::ranges::contains(others, running.manifest.initial_advertise_peer_urls,
                              &raftlog::Member::peer_urls) &&
        std::ranges::contains(cluster, "/" + running.data_directory,
                              &node::LocalMember::directory) &&
        !host::SharesNetworkWith(running.process)) {
      return running.process;
    }
  }
  return 0;
}

}  // namespace

std::optional<host::Network> FindEtcdNetwork(const datadir::Target& target, Outlives outlives) {
  if (target.is_copy()) return std::nullopt;
  const pid_t process = FindEtcdProcess(target);
  if (target.node && target.node->layout.pod) {
    const node::EtcdPod& pod = *target.node->layout.pod;
    const std::string hosts = fmt::format("/{}/etc-hosts", pod.directory);
    auto network = host::NetworkOf(process, hosts);
    return network ? std::move(network) : host::NetworkOf(node::SandboxOf(pod), hosts);
  }
  if (process != 0 && (outlives == Outlives::kNothing || host::SharesNetworkWith(process))) {
    return host::NetworkOf(process);
  }
  const bool is_container =
      process != 0 || target.places.kind->supervisor == node::Supervisor::kContainer;
  if (!is_container || target.manifest() == nullptr) return std::nullopt;
  return host::NetworkOf(FindOtherMembersProcess(target));
}

}  // namespace rescue::live
