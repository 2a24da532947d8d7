// The files that `rejoin` moves aside, and their comparison with the cluster. Nothing is written.
#pragma once

#include "rescue/live/rejoin/loss.h"
#include "rescue/live/rejoin/observations.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::rejoin {

// Where a member's data ends. It changes with every write.
struct DataPosition {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  std::uint64_t last_index = 0;
  std::uint64_t last_term = 0;
  std::uint64_t revision = 0;
  std::uint64_t forced_at = 0;  // the last entry that has removed another member by force

  bool operator==(const DataPosition&) const = default;
};

struct OldData {
  // It includes what an interrupted run has already moved, and leaves out that run's guard.
  std::unique_ptr<FileView> files;
  std::optional<etcd::Findings> findings;  // absent without member/
  etcd::RescueTraces traces;

  DataPosition Position() const;
  // Whether it is still the same member, and has not forced a new cluster since `earlier`.
  bool IsInSameCluster(const DataPosition& earlier) const;
};

// `target` must be open, and outlive the result.
Result<OldData> ReadOldData(const datadir::Target& target);

// Sets the fields of `local` that come from the data.
void TakeFindings(const etcd::Findings& findings, LocalMember& local);

// `cluster` must have been observed after `data` was read. `reference` is the member to ask.
Result<Loss> CompareWithCluster(const OldData& data, LocalMember local, const Cluster& cluster,
                                const ClusterMember& reference, EtcdClient& client);

}  // namespace rescue::rejoin
