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
  // From FindPodsWithoutData: the data directory on each volume, if several could be meant.
  std::vector<std::string> candidates = {};

  bool operator==(const EtcdPod&) const = default;
};

// The directory on a pod's volume that its etcd reads.
struct PodData {
  std::string directory;
  bool has_data = true;
  // Set if the directory is only a guess: where the pod must mount the volume for it to be right.
  std::string assumed_mount = {};

  bool operator==(const PodData&) const = default;
};
// Looks at the pods that have "etcd" in their own name or in that of a container. `root` is a
// machine's root, or shows it in /host.
std::vector<PodData> FindPodData(const FileView& root);

// What a pod's etcd has logged about itself when it last started. Fields may be empty.
struct LoggedStart {
  std::string data_dir;  // inside the container
  std::string name;
  std::vector<std::string> peer_urls;
  std::string member_id = {};  // in hexadecimal
};
LoggedStart ReadLoggedStart(const FileView& root, const EtcdPod& pod);

// Returns the pod whose volume has this directory.
std::optional<EtcdPod> PodOfDirectory(const FileView& root, std::string_view data_directory);

// Returns the pods that have started an etcd, but have no data on the volumes that kubelet shows.
// A hostPath volume is not among those. Static pods are left out, because their manifests tell more.
std::vector<EtcdPod> FindPodsWithoutData(const FileView& root);

// Returns the one among them whose log names the member in this directory.
std::optional<EtcdPod> PodOfMember(const FileView& root, const std::string& data_directory);

// Whether Kubernetes accepts this as the name of a namespace.
bool IsDnsLabel(std::string_view text);

// What the host name of a StatefulSet's pod tells: "store-1.store-headless.shop.svc.cluster.local".
struct SetAddress {
  std::string set;         // "store"
  std::string service;     // "store-headless"
  std::string name_space;  // "shop"; empty if the name does not have it
};
// Returns nullopt unless the host name has that form. All parts are valid DNS labels.
std::optional<SetAddress> ParseSetAddress(std::string_view host);

}  // namespace rescue::node
