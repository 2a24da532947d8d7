// Which of the etcds of one machine are members of the same cluster, such as the services of a
// Compose file. The configuration decides, because the data may be gone, and because two clusters
// with the same names in different container networks also have the same IDs.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

struct LocalMember {
  std::string directory;  // empty if the container is gone, and its volume cannot be told
  std::string name = {};
  std::vector<std::string> peer_urls = {};
  std::vector<std::string> listed_urls = {};  // those in --initial-cluster
  std::vector<std::string> networks = {};     // of its container; empty if they are unknown
  std::string stateful_set = {};              // "NAMESPACE/NAME", if it runs in a pod of one
  bool has_data = false;
  // A file of this machine starts it, so that commands need no more than its directory.
  bool is_configured = false;
  // For a Compose service whose container is gone: `docker compose ... up`, without the service.
  std::string compose_up = {};
  std::string service = {};
  bool is_in_layer = false;  // Its data is in the container's own layer, and not on a volume.

  bool lacks_container() const { return !compose_up.empty(); }
  bool operator==(const LocalMember&) const = default;
};

// The members of one cluster that are on this machine.
using LocalCluster = std::vector<LocalMember>;

// Pure. Clusters and their members keep the given order.
std::vector<LocalCluster> GroupByCluster(std::vector<LocalMember> members);

// Sets the name, the peer URLs and the listed URLs of a member from its data.
using MemberReader = std::function<void(LocalMember& member)>;

// Groups these data directories of a machine. It adds the members of their clusters whose container
// has an empty volume or is gone. `read_member` is called for volumes without a configuration.
std::vector<LocalCluster> FindLocalClusters(const FileView& root,
                                            const std::vector<std::string>& directories,
                                            std::span<const Running> running = {},
                                            const MemberReader& read_member = {});
// Returns the directories of this machine that may have data of the same cluster: `others` without
// the containers of other networks, and with the volumes of this cluster's removed containers.
std::vector<std::string> FindNeighborVolumes(const FileView& root, const std::string& directory,
                                             std::vector<std::string> others);
// Returns the cluster of a data directory on a node's volume, with paths as in Layout.
LocalCluster FindClusterOnVolume(const FileView& volume, const Layout& own);

}  // namespace rescue::node
