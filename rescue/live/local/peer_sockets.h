// What the kernel's socket tables show about the peer connections of a local etcd process.
#pragma once

#include <sys/types.h>

#include "rescue/etcd/inspect/findings.h"

namespace rescue::live {

// The ports at which the members talk to each other.
struct PeerPorts {
  std::set<unsigned> own;
  std::set<unsigned> others;
  std::set<std::string> own_paths;  // of unix:// peer URLs
};

// Returns the ports of these peer URLs, and those in the flags of the process, as its own.
PeerPorts OwnPeerPorts(const std::vector<std::string>& urls, pid_t process);
// Takes them from the member list in the data, and from the flags of the process.
Result<PeerPorts> PeerPortsOf(const etcd::Findings& findings, pid_t process);
Result<PeerPorts> ReadPeerPorts(const FileView& data, pid_t process);

struct PeerSockets {
  bool listens = false;    // on this member's peer port
  std::string connection;  // to another member, as "port 2380 to port 41234"; empty if none
};

PeerSockets FindPeerSockets(pid_t process, const PeerPorts& ports);

}  // namespace rescue::live
