#include "rescue/live/rejoin/wal_loss.h"

#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::rejoin {

std::optional<etcd::KeyLoss> FindLossInWal(const FileView& data, const raftlog::Log& log,
                                           const etcd::KeyIndex& cluster) {
  std::uint64_t common = 0;  // the cluster's revision of the last value that both have
  std::map<std::string, etcd::KeyState> later;
  const auto take = [&](const etcd::Operation& write) {
    const etcd::KeyVersion* const theirs = cluster.Find(etcd::HashOfKey(write.key));
    if (write.kind != etcd::Operation::Kind::kPut) {
      later[std::string(write.key)] = {};
    } else if (theirs == nullptr ||
               theirs->value != etcd::ChecksumOfValue(etcd::DigestOf(write.value))) {
      later[std::string(write.key)] = {common + 1, common + 1, 1, write.lease};
    } else if (theirs->version == 1 && theirs->modified > common) {
      // A key with several versions may have been given the same value again much later.
      common = theirs->modified;
      later.clear();
    }
  };
  raftlog::EntryReader reader(data, log);
  for (const raftlog::EntryRef& entry : log.entries) {
    const auto request = etcd::ReadKeyRequest(reader, entry);
    if (!request) return std::nullopt;
    if (*request) etcd::ForEachWrite(**request, take);
  }
  if (common == 0) return std::nullopt;

  etcd::KeyIndexBuilder only_here;
  for (const auto& [key, state] : later) {
    const etcd::KeyVersion* const theirs = cluster.Find(etcd::HashOfKey(key));
    if (theirs != nullptr && !theirs->is_heartbeat && theirs->modified <= common)
      return std::nullopt;
    if (theirs == nullptr && state.created != 0) only_here.Add(key, state.modified, state);
  }
  const etcd::RevisionScale scale;
  return etcd::FindKeyLoss({std::move(only_here).Finish(common + 1, 0), scale}, {cluster, scale},
                           {});
}

}  // namespace rescue::rejoin
