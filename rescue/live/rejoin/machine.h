// Reads what this machine knows about its member and its cluster. Nothing is written.
#pragma once

#include "rescue/live/local/directories.h"
#include "rescue/live/network/network.h"
#include "rescue/live/rejoin/old_data.h"
#include "rescue/live/rejoin/request.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::rejoin {

struct Machine {
  // `target.data` is null if the data directory does not exist. `target.name` is its path.
  datadir::Target target;
  OldData data;
  LocalMember local;
  // The client URLs that an interrupted run has recorded.
  std::vector<std::string> recorded_endpoints;
};

// Returns the network of etcd's pod or container, if the cluster has to be reached from there.
std::optional<host::Network> FindNetwork(const Request& request);

// Errors: kUsage "no-target", "not-found", "bad-peer-url"; kRefused "other-directory",
// "force-new-cluster"; those of live::OpenDirectory and datadir::RefuseUnfinished.
Result<Machine> ReadMachine(const Request& request);

// If `listed` is this member, with a host name for its configured address or the reverse, the member
// keeps that URL. Its certificate may be valid only for that one.
void KeepListedSpelling(const Request& request, const raftlog::Member& listed, Machine& machine);

// Fills in LocalMember::site, which also gets the given peer URLs.
void ObserveSite(Machine& machine, std::vector<std::string> peer_urls);

// Fills in ClusterMember::peer_port_responds, where this machine connects as its etcd would.
void ProbePeerPorts(const Machine& machine, Cluster& cluster);

// Returns the client URLs at which to look for the cluster: those of --endpoints, or else those of
// the members that the data and the node's configuration list. Errors: kUsage "no-endpoints";
// kRefused "only-member".
Result<std::vector<std::string>> FindEndpoints(const Request& request, const Machine& machine);

}  // namespace rescue::rejoin
