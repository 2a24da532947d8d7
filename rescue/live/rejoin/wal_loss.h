// Compares a member with the cluster by its WAL alone, if its database cannot be read in full.
#pragma once

#include "rescue/etcd/compare/key_loss.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::rejoin {

struct LossInWal {
  etcd::KeyLoss keys;
  bool is_ahead = false;  // The cluster provably lacks one of the writes, if only a heartbeat.
  // If the cluster has had all of them, it had them by this revision.
  std::uint64_t last_revision = 0;
};

// A WAL has no revisions, but a value that the cluster still has marks their common past. Returns
// what was written after the last such value. Returns nullopt if there is no such value, or if the
// effect of a later request is unknown.
std::optional<LossInWal> FindLossInWal(const FileView& data, const raftlog::Log& log,
                                       const etcd::KeyIndex& cluster);

}  // namespace rescue::rejoin
