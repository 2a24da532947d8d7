// Compares a member with the cluster by its WAL alone, if its database cannot be read in full.
#pragma once

#include "rescue/etcd/compare/key_loss.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::rejoin {

// A WAL has no revisions, but a value that the cluster still has marks their common past. Returns
// the keys that were written after the last such value, and that the cluster may have deleted.
// Returns nullopt if there is no such value, or if the cluster cannot have applied a later request.
std::optional<etcd::KeyLoss> FindLossInWal(const FileView& data, const raftlog::Log& log,
                                           const etcd::KeyIndex& cluster);

}  // namespace rescue::rejoin
