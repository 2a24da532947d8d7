#include "rescue/repair/datadir/node_etcd.h"

namespace rescue::datadir {

etcd::NodeEtcd EtcdOfNode(const Target& target) {
  const node::Manifest* const manifest = target.manifest();
  if (manifest == nullptr) return {};
  return {etcd::MinorOf(manifest->version),
          std::ranges::any_of(manifest->flags, [](const std::string& flag) {
            return flag.ends_with("write-only-skip-check");
          })};
}

}  // namespace rescue::datadir
