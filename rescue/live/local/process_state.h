// Observes the local etcd process for a diagnosis. Private to this library.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

struct LocalProcess {
  causes::Process observed;
  pid_t id = 0;  // of etcd; 0 if it is not running, or cannot be seen from here
};
LocalProcess FindProcess(const datadir::Target& target);
// `findings` may be null.
Fact IsConnectedToMember(const datadir::Target& target, const LocalProcess& process,
                         const etcd::Findings* findings);

// Returns an IP address that etcd is to listen on, and that this machine does not have. The target
// must have a manifest.
std::string FindForeignAddress(const datadir::Target& target);
// Like FindForeignAddress, if etcd is known to run in this network namespace.
std::string FindForeignListener(const node::Manifest& etcd);

}  // namespace rescue::live
