// Keeps a new member from copying a corrupt leader. With that copy, the wrong data would have the
// majority, and the intact member would look like the corrupt one. Nothing is changed here.
#pragma once

#include "rescue/live/rejoin/cluster.h"
#include "rescue/live/rejoin/machine.h"

namespace rescue::rejoin {

// Checks the pages of Plan::voters, one voter at a time, which cannot stop any of them. Corrupt ones
// are added to Plan::corrupt_voters.
//
// Error: that of UnreadableVoter, unless the pages that this member would copy are intact.
Status CheckVotersPages(const Machine& machine, const Cluster& cluster, EtcdClient& client,
                        Plan& plan);

// Returns whether the cluster keeps its quorum without this member and one of Plan::voters.
bool CanSpareVoter(const Cluster& cluster, const Plan& plan);

// Compares the hashes of Plan::voters. Those whose data is proven wrong are added to
// Plan::corrupt_voters, and a voter that cannot be compared causes only a warning.
//
// Error (kRefused): "members-diverged", unless the leader's data is proven right. If no voter's data
// is, its steps are `comparison`.
Status CompareVoters(const Machine& machine, const Cluster& cluster, const ClusterWatcher& watcher,
                     EtcdClient& client, const Steps& comparison, Plan& plan);

// Returns which of two members has the records that `witness` has too, wherever the two differ.
// Returns nullopt unless they differ only in the content of the same revisions: a witness that is
// out of date would otherwise confirm a member that has missed writes.
using LiveRecords = std::vector<etcd::KeyVersion>;
std::optional<std::size_t> FindConfirmedMember(std::array<LiveRecords, 2> members,
                                               const etcd::KeyIndex& witness);

}  // namespace rescue::rejoin
