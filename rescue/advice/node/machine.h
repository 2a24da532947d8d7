// This machine as a node: its files, and the etcds that run on it.
#pragma once

#include <sys/types.h>

#include "rescue/advice/node/layout.h"
#include "rescue/common/base/real_file_system.h"

namespace rescue::node {

// The machine's root, with links followed as the kernel does: /var/lib/etcd may be one to another
// disk. What was looked at once is remembered: take a new one to look again.
std::unique_ptr<FileView> MachineFiles();
// The same for a node's volume, which must outlive it: an absolute link begins at its root.
std::unique_ptr<FileView> VolumeFiles(const RealFileSystem& volume);

// What a process was started with, and with --config-file what that says.
Manifest ArgumentsOf(pid_t process);

// Returns whether the process runs `etcd grpc-proxy` or `etcd gateway`. Such a sidecar is no member,
// although it often has the member's environment.
bool IsProxy(pid_t process);

// Those whose files can be seen from here.
std::vector<Running> RunningEtcds();

// Returns the oldest process of a pod, which is its sandbox and outlives its containers, or 0.
pid_t SandboxOf(const EtcdPod& pod);

// A path as a process sees it, for this one to open.
std::string SeenBy(pid_t process, const std::string& path);

}  // namespace rescue::node
