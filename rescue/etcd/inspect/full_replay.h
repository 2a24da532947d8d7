// Replays a short WAL from entry 1, and compares every revision with the database.
#pragma once

#include "rescue/common/base/file.h"

namespace rescue::etcd {

struct Findings;

struct FullReplay {
  // The WAL accounts for every revision of the database, so etcd can rebuild the database from it.
  bool is_complete = false;
  // Another member would get the same keys from this WAL. Without a snapshot, the leader sends a
  // new member the WAL from entry 1, and etcd does not compare the result with the leader's data.
  bool is_reproducible = false;
  std::uint64_t changed = 0;  // revisions that differ from what their request wrote
};

// Returns nullopt if the WAL is long, or is not where all of the database came from. `data` is what
// the findings were made from. `database` is read instead of its database file.
Result<std::optional<FullReplay>> ReplayWholeWal(const FileView& data, const Findings& findings,
                                                 const ReadableFile* database = nullptr);

}  // namespace rescue::etcd
