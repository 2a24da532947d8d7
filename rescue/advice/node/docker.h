// Where the Docker daemons of a node keep their containers and volumes. Private to this library.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// How a user namespace maps a container's user or group IDs to those on the disk.
struct IdMapping {
  std::uint32_t root = 0;
  std::optional<std::uint32_t> first = 1;  // of ID 1, which the others follow; absent if unknown
};

struct DockerRoot {
  std::string path;               // on the node; it has containers/ and volumes/
  std::string client = "docker";  // the command that reaches this daemon
  IdMapping users = {};
  IdMapping groups = {};
  std::vector<ConfigurationFault> faults = {};  // that keep the daemon from starting
};

// Returns those of the system's daemon, of the snap, and of rootless daemons. They need not exist.
std::vector<DockerRoot> FindDockerRoots(const NodeFiles& files);

// Returns the owner of the files that a container's user writes. `user` is absent for root.
std::optional<EtcdUser> UserOnDisk(const DockerRoot& root, const std::optional<EtcdUser>& user);

// Returns where the files of a local volume are. Mount::container_path is left empty.
Mount LocateDockerVolume(const NodeFiles& files, const std::string& root, const std::string& name);

// Does the same for the volumes in a `docker run` command, which ManifestOf puts in the default root.
void LocateDockerVolumes(const NodeFiles& files, std::vector<Mount>& mounts);

}  // namespace rescue::node
