// Values of deleted keys, from wherever they still are: etcd's log, its backend's pages, backups.
// Beside an etcd that runs and leads, too: nothing is locked, and nothing written.
#pragma once

#include "rescue/datadir/data_dir.h"
#include "rescue/session/options.h"
#include "rescue/undelete/old_values.h"
#include "rescue/undelete/wal_deletions.h"

namespace rescue::undelete {

class LostValues {
 public:
  // Reads the log; the target must outlive it.
  static Result<std::unique_ptr<LostValues>> Find(const datadir::Target& target, WantsKey wants);

  // In the order in which they were deleted.
  const std::vector<DeletedKey>& keys() const { return keys_; }
  // Null for one whose deletion the log does not have.
  const DeletedKey* DeletionOf(std::string_view key) const {
    const auto found = by_name_.find(key);
    return found == by_name_.end() ? nullptr : found->second;
  }
  // Of a value that the log has.
  Result<Bytes> Read(const PastValue& value) const { return reader_.Read(value); }
  // Everywhere else. Adds keys whose deletion the log no longer has.
  Status Search(const session::BackupOptions& backup, KeyCopies& copies) const;

 private:
  LostValues(const datadir::Target& target, raftlog::Log log, WantsKey wants)
      : target_(target), log_(std::move(log)), wants_(std::move(wants)) {}

  const datadir::Target& target_;
  const raftlog::Log log_;
  PastValueReader reader_;
  WantsKey wants_;
  LogReach reach_;
  std::vector<DeletedKey> keys_;
  std::map<std::string_view, const DeletedKey*> by_name_;
};

}  // namespace rescue::undelete
