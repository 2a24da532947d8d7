// Finds the writes that this member has and the cluster lacks.
//
// The newest write of each local key is compared with the cluster, newest first. The first write
// that the cluster has with the same revision ends the search: the history up to it is shared.
#pragma once

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::rejoin {

struct LocalWrite {
  std::string key;
  etcd::KeyState state;  // `created` is 0 for a deletion
  std::uint64_t revision = 0;
  bool is_exact = true;  // false: the WAL does not determine the revision
};

struct LocalWrites {
  std::vector<LocalWrite> newest_first;
  bool has_more = false;   // there are older keys than these
  std::string unreadable;  // why some writes are missing from the list; may be empty
};

struct LostWrites {
  std::vector<std::string> keys;  // whose newest local write the cluster lacks
  // The cluster has compacted its history, so it may have had some of them and deleted them since.
  bool is_uncertain = false;
  bool has_more = false;   // the comparison ended before it found shared history
  std::string unreadable;  // why the local data could not be compared

  bool any() const { return !keys.empty() || has_more || !unreadable.empty(); }
};

inline constexpr std::size_t kMaxComparedKeys = 1000;

// Reads the database, and the WAL entries after it up to the index `through`.
LocalWrites ReadLocalWrites(const FileView& data, const etcd::Findings& findings,
                            std::uint64_t through);

// Returns a key's state in the cluster at a revision (0: now), or nullopt if that revision has been
// compacted.
using ReadClusterKey =
    std::function<Result<std::optional<etcd::KeyState>>(std::string_view, std::uint64_t)>;

// With `shares_history` (plan.h), a difference means that the local data is corrupt or old. Only a
// key that the cluster provably never had is reported then.
Result<LostWrites> FindLostWrites(const LocalWrites& local, bool shares_history,
                                  const ReadClusterKey& read);

}  // namespace rescue::rejoin
