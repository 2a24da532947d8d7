// The writes in this member's data: the records of its database, and the WAL entries after them.
#pragma once

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::rejoin {

struct LocalWrite {
  std::string key;
  etcd::KeyState state;  // `created` is 0 for a deletion
  std::uint64_t revision = 0;
  // False if the WAL does not determine the revision, or whether the write was committed.
  bool is_exact = true;
};

enum class WriteOrder { kAny, kNewestFirst };

// A source of writes. It is read several times, so that no value has to stay in memory.
struct LocalHistory {
  // Visits the writes, several for one key too, until the visitor returns false. After an error,
  // everything that can be read has been visited.
  std::function<Status(WriteOrder, const std::function<bool(const LocalWrite&)>&)> for_each;
  // Visits each put in the WAL with the digest of its value, or nullopt if it keeps the old value.
  std::function<void(const std::function<void(std::string_view, std::optional<std::uint64_t>)>&)>
      for_each_logged_put = {};
  // Returns etcd's hash of the database, as if it were compacted at the given revision.
  std::function<Result<etcd::KeySpaceHash>(std::optional<std::uint64_t>)> hash = {};
  std::uint64_t database_revision = 0;
  std::vector<LocalWrite> after_database = {};  // the last write of each key, newest first
  // The database was found corrupt, so records may be missing, outdated or wrong.
  bool is_corrupt = false;
};

// Both arguments must outlive the results.
LocalHistory ReadHistory(const FileView& data, const etcd::Findings& findings);
// For a corrupt database. Returns nullopt unless the WAL begins with the cluster's first entry.
std::optional<LocalHistory> ReplayWholeWal(const FileView& data, const etcd::Findings& findings);

}  // namespace rescue::rejoin
