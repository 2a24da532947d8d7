#include "rescue/repair/datadir/node_etcd.h"

#include <unistd.h>

#include "rescue/common/base/linked_files.h"

namespace rescue::datadir {
namespace {

// Whether a flag that the manifest lacks is proven to have its default value. A distribution adds
// flags when it starts etcd, and a start script may.
bool HasAllFlags(const node::Manifest& etcd, const node::NodeKind& kind) {
  return !etcd.shell_command && etcd.config_file.empty() && etcd.notes.empty() &&
         kind.home.usual.empty() && kind.procedures.edited_in.empty();
}

}  // namespace

etcd::NodeEtcd EtcdOfNode(const Target& target) {
  const node::Manifest* const manifest = target.manifest();
  if (manifest == nullptr) return {};
  return {etcd::MinorOf(manifest->version),
          std::ranges::any_of(manifest->flags, [](const std::string& flag) {
            return flag.ends_with("write-only-skip-check");
          })};
}

etcd::NodeEtcd EtcdForRestore(const Target& target) {
  etcd::NodeEtcd etcd = EtcdOfNode(target);
  if (!target.node) return etcd;
  const node::Layout& layout = target.node->layout;
  if (layout.user && ::geteuid() == 0) etcd.owner = {layout.user->uid, layout.user->gid};
  if (layout.etcd && HasAllFlags(*layout.etcd, *layout.host.kind)) {
    etcd.name = "default";
    etcd.peer_urls = {"http://localhost:2380"};
  } else if (layout.pod && !target.is_copy()) {
    node::LoggedStart logged = node::ReadLoggedStart(*MachineFiles(), *layout.pod);
    etcd.name = std::move(logged.name);
    etcd.peer_urls = std::move(logged.peer_urls);
  }
  return etcd;
}

}  // namespace rescue::datadir
