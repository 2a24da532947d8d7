// Asks a member, without a login, what decides whether its cluster can take a new member. No request
// goes through the Raft log.
#pragma once

#include "rescue/advice/causes/rejoin_observations.h"
#include "rescue/live/cluster/peer.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// `peer` has a leader, and should be the leader. What it does not answer stays unknown.
causes::ClusterState AskClusterState(const datadir::Target& target, const Peer& peer);

// Returns a positive number from the metrics at a client URL, which need no login.
std::optional<std::uint64_t> AskMetric(const datadir::Target& target, const std::string& url,
                                       std::string_view name);

// Returns the alarms among the errors of a status: "memberID:4660 alarm:CORRUPT".
std::vector<etcd::Alarm> ParseAlarms(const std::vector<std::string>& errors);

// For a release that gives its status only to a user. `health` is the body of /health, which names
// one type of alarm. Since etcd 3.6, `metrics` names the member. Either may be empty.
causes::ClusterState ParseClusterState(std::string_view health, std::string_view metrics);

}  // namespace rescue::live
