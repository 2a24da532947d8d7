#include "rescue/live/rejoin/wal_loss.h"

#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::rejoin {
namespace {

// Kubernetes writes only if the object is still at the revision that it has read.
bool ExpectsOtherRevision(const etcd::Operation& request, const etcd::KeyVersion& state) {
  using etcd::Condition;
  const auto is_read = [](const auto& it) { return it.kind == etcd::Operation::Kind::kRange; };
  return std::ranges::all_of(request.failure, is_read) &&
         std::ranges::any_of(request.comparisons, [&](const Condition& it) {
           return it.target == Condition::Target::kModification &&
                  it.relation == Condition::Relation::kEqual &&
                  etcd::HashOfKey(it.key) == state.key && it.number != state.modified;
         });
}

}  // namespace

std::optional<LossInWal> FindLossInWal(const FileView& data, const raftlog::Log& log,
                                       const etcd::KeyIndex& cluster) {
  std::uint64_t common = 0;  // the cluster's revision of the last value that marks the common past
  std::uint64_t requests = 0;                   // since that value
  std::map<std::string, etcd::KeyState> later;  // the last write of each key since then
  std::set<std::uint64_t> logged;               // the keys whose value in the cluster is in the WAL
  bool deletes_range = false;
  const auto take = [&](const etcd::Operation& request, const etcd::Operation& write) {
    const std::string key(write.key);
    const etcd::KeyVersion* const theirs = cluster.Find(etcd::HashOfKey(key));
    const bool is_put = write.kind == etcd::Operation::Kind::kPut;
    const std::uint64_t digest = etcd::DigestOf(write.value);
    deletes_range = deletes_range || !write.range_end.empty();
    if (theirs == nullptr || !is_put || theirs->value != etcd::ChecksumOfValue(digest)) {
      if (theirs == nullptr || !ExpectsOtherRevision(request, *theirs))
        later[key] = is_put ? etcd::KeyState{1, 1, 1, write.lease, digest} : etcd::KeyState();
      return;
    }
    later.erase(key);
    logged.insert(theirs->key);
    // A key with several versions may have been given the same value again much later.
    if (theirs->version != 1 || theirs->modified <= common) return;
    common = theirs->modified;
    requests = 0;
    later.clear();
    deletes_range = false;
  };
  raftlog::EntryReader reader(data, log);
  for (const raftlog::EntryRef& entry : log.entries) {
    const auto request = etcd::ReadKeyRequest(reader, entry);
    if (!request) return std::nullopt;
    if (!*request) continue;
    ++requests;
    etcd::ForEachWrite(**request, std::bind_front(take, std::cref((*request)->operation)));
  }
  if (common == 0 || deletes_range) return std::nullopt;

  // A key whose value in the cluster is newer than the WAL may have had the last write too.
  LossInWal loss = {.keys = {}, .last_revision = common + requests};
  std::uint64_t agreed = common;
  std::erase_if(later, [&](const auto& it) {
    const etcd::KeyVersion* const theirs = cluster.Find(etcd::HashOfKey(it.first));
    if (theirs == nullptr) return false;
    if (theirs->modified > common && !logged.contains(theirs->key)) return true;
    loss.is_ahead = true;
    agreed = std::max<std::uint64_t>(agreed, theirs->modified);
    return false;
  });
  etcd::KeyIndexBuilder only_here;
  for (auto& [key, state] : later) {
    if (state.created != 0) state.created = state.modified = agreed + 1;
    only_here.Add(key, agreed + 1, state);
  }
  const etcd::RevisionScale scale;
  loss.keys = etcd::FindKeyLoss({std::move(only_here).Finish(agreed + 1, 0), scale},
                                {cluster, scale}, {.shared = agreed, .agreed = agreed});
  return loss;
}

}  // namespace rescue::rejoin
