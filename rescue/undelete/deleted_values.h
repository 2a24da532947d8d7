// Values of deleted keys, from wherever they still are: etcd's log, its backend's pages, backups.
// Beside an etcd that runs and leads, too: nothing is locked, and nothing written.
#pragma once

#include "rescue/datadir/data_dir.h"
#include "rescue/session/options.h"
#include "rescue/undelete/old_values.h"
#include "rescue/undelete/wal_deletions.h"

namespace rescue::session {

class LostValues {
 public:
  // Reads the log; the target must outlive it.
  static Result<std::unique_ptr<LostValues>> Find(const Target& target, etcd::WantsKey wants);

  // In the order in which they were deleted.
  const std::vector<etcd::DeletedKey>& keys() const { return keys_; }
  // Null for one whose deletion the log does not have.
  const etcd::DeletedKey* DeletionOf(std::string_view key) const {
    const auto found = by_name_.find(key);
    return found == by_name_.end() ? nullptr : found->second;
  }
  // Of a value that the log has.
  Result<Bytes> Read(const etcd::PastValue& value) const { return reader_.Read(value); }
  // Everywhere else. Adds keys whose deletion the log no longer has.
  Status Search(const BackupOptions& backup, etcd::KeyCopies& copies) const;

 private:
  LostValues(const Target& target, raftlog::Log log, etcd::WantsKey wants)
      : target_(target), log_(std::move(log)), wants_(std::move(wants)) {}

  const Target& target_;
  const raftlog::Log log_;
  etcd::PastValueReader reader_;
  etcd::WantsKey wants_;
  etcd::LogReach reach_;
  std::vector<etcd::DeletedKey> keys_;
  std::map<std::string_view, const etcd::DeletedKey*> by_name_;
};

}  // namespace rescue::session
