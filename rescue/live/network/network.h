// The network and the name service of another process, such as an etcd in a pod. Nothing of that
// process's container is executed: three of its files are read as text.
#pragma once

#include <sys/types.h>

#include "rescue/common/base/base.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/live/network/name_service.h"

namespace rescue::host {

struct Network {
  UniqueFd space;  // the network namespace; not set if it is this process's own
  std::shared_ptr<const NameService> names;
};

// Returns false if the process is known to be in another network namespace than the calling thread.
bool SharesNetworkWith(pid_t process);

// Returns nullopt if the process sees what this one sees, or cannot be examined. `hosts_file` is
// read if the process has no /etc/hosts, as a pod's sandbox may not.
std::optional<Network> NetworkOf(pid_t process, const std::string& hosts_file = {});

// For a pod without a process, whose network namespace a file keeps alive: returns the one among
// `namespace_files` that has the pod's address. Without such a namespace, only the names are the pod's.
Network NetworkWithAddress(const std::string& address,
                           const std::vector<std::string>& namespace_files,
                           const NameConfiguration& names);

// Runs `work` on a thread in that network. The threads that it starts are there too. Without a
// network, or without the permission to enter it, `work` runs where the caller is.
void RunIn(const std::optional<Network>& network, const std::function<void()>& work);

// Returns the name service of the network that the calling thread has entered with RunIn, or else
// that of this machine.
std::shared_ptr<const NameService> CurrentNameService();

}  // namespace rescue::host
