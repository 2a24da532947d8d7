// Finds the etcd processes of this machine, with their flags and their directories.
#pragma once

#include <sys/types.h>

#include "rescue/advice/node/layout.h"
#include "rescue/advice/node/local_members.h"

namespace rescue::node {

// What a process was started with, and with --config-file what that says.
Manifest ArgumentsOf(pid_t process);

// Returns whether the process runs `etcd grpc-proxy` or `etcd gateway`. Such a sidecar is no member,
// although it often has the member's environment.
bool IsProxy(pid_t process);

// Those whose files can be seen from here.
std::vector<Running> RunningEtcds();

// Returns the data directories in which a program of any name has a database locked and a WAL
// open. A backup tool locks only the database.
std::vector<std::string> FindLockedDirectories();

// Returns the oldest process of a pod, which is its sandbox and outlives its containers, or 0.
pid_t SandboxOf(const EtcdPod& pod);

// A path as a process sees it, for this one to open.
std::string SeenBy(pid_t process, const std::string& path);

// Returns whether the path of a file that a process has open, and a path of this process, name the
// same place on the same file system. The file and its directories may have been deleted.
bool IsSamePlace(pid_t process, const std::string& opened, const std::string& here);

// Groups these data directories of this machine.
std::vector<LocalCluster> FindClusters(const std::vector<std::string>& directories);
// Returns the cluster of a data directory of this machine, with that directory's member first.
LocalCluster FindLocalCluster(const std::string& directory);

}  // namespace rescue::node
