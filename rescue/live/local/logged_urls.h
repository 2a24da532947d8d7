// Peer URLs in etcd's log. Each is checked for its form. Private to this library.
#pragma once

#include "rescue/live/local/log_lines.h"

namespace rescue::live {

// Returns those of unknown members that have contacted etcd.
std::vector<std::string> FindLoggedCallers(const EtcdLog& log);
// Returns those of the --initial-cluster that etcd was started with.
std::vector<std::string> FindLoggedCluster(const EtcdLog& log);
// Returns the name and the peer URLs that etcd was started with, or an empty member. They are safe
// in a command. etcd's defaults are left out, because they identify no member.
raftlog::Member FindLoggedSelf(const EtcdLog& log);
// Returns the one that K3s has just missed in the member list, if any.
std::vector<std::string> FindExpectedOwnUrl(const EtcdLog& log);

}  // namespace rescue::live
