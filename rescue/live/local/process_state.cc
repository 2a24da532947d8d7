#include "rescue/live/local/process_state.h"

#include <unistd.h>

#include "rescue/live/local/local_etcd.h"
#include "rescue/live/network/message.h"
#include "rescue/live/network/sockets.h"

namespace rescue::live {
namespace {

// A container that has the node's files below /host, or a pod's volume, may have a network of its
// own.
bool SeesNodeFromContainer(const node::Layout& layout) {
  return layout.data_directory.starts_with("host/") || layout.pod ||
         layout.data_directory.contains("/kubelet/pods/");
}

}  // namespace

LocalProcess FindProcess(const datadir::Target& target) {
  LocalProcess process;
  if (target.volume != nullptr || !target.data) return process;
  LocalEtcd local(target);
  const LocalEtcd::State state = local.Look();
  const host::Process& found = local.process();
  const auto age = host::AgeOf(found.id());
  if (state == LocalEtcd::State::kForeignHolder) {
    // This program holds the lock while it plans.
    if (found.id() == ::getpid() || found.IsNamed("etcd-rescue") || !age) return process;
    return {.observed = {.lock_holder = found.name(), .lock_holder_id = found.id()}};
  }
  process.id = found.id();
  process.observed.is_holder_hidden = local.IsHolderHidden();
  process.observed.is_running = found.id() != 0 || local.IsRunning().is_yes();
  if (age) process.observed.age = std::chrono::duration_cast<std::chrono::seconds>(*age);
  return process;
}

Fact IsConnectedToMember(const datadir::Target& target, const LocalProcess& process,
                         const etcd::Findings* findings) {
  if (!process.observed.is_running) return Fact::No();
  LocalEtcd local(target);
  (void)local.Look();
  return local.IsConnectedToMember(findings);
}

std::string FindForeignAddress(const datadir::Target& target) {
  const node::Manifest& etcd = *target.manifest();
  const node::NodeKind& kind = *target.places.host.kind;
  const bool has_own_network =
      !etcd.mounts.empty() && !node::IsStaticPod(kind) && !kind.checks_own_address;
  if (target.is_copy() || has_own_network || SeesNodeFromContainer(target.node->layout)) {
    return {};
  }
  return FindForeignListener(etcd);
}

std::string FindForeignListener(const node::Manifest& etcd) {
  for (const auto* urls : {&etcd.listen_peer_urls, &etcd.listen_client_urls}) {
    for (const std::string& url : *urls) {
      std::string name = http::Server::Of(url).host;
      const auto address = host::ParseIpAddress(name);
      if (address && !ListensEverywhere(url) && !host::IsOfThisMachine(*address)) {
        return name;
      }
    }
  }
  return {};
}

}  // namespace rescue::live
