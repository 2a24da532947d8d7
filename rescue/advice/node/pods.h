// Pods that run an etcd of their own, such as those of a Helm chart, as their worker node has them.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue::node {

// Paths are those of the view.
struct EtcdPod {
  std::string name_space;
  std::string name;
  std::string uid;
  std::string directory;      // kubelet's, which has its volumes and its hosts file; may be empty
  std::string log_directory;  // of its etcd container, with one file for each start

  bool operator==(const EtcdPod&) const = default;
};

// Returns the data directories on the volumes of pods that have "etcd" in their own name or in that
// of a container. `root` is a machine's root, or shows it in /host.
std::vector<std::string> FindPodDataDirectories(const FileView& root);

// Returns the pod whose volume has this directory.
std::optional<EtcdPod> PodOfDirectory(const FileView& root, std::string_view data_directory);

// What the host name of a StatefulSet's pod tells: "store-1.store-headless.shop.svc.cluster.local".
struct SetAddress {
  std::string set;         // "store"
  std::string service;     // "store-headless"
  std::string name_space;  // "shop"; empty if the name does not have it
};
// Returns nullopt unless the host name has that form. All parts are valid DNS labels.
std::optional<SetAddress> ParseSetAddress(std::string_view host);

}  // namespace rescue::node
