// Values of deleted keys that the log no longer has: in former revisions, free pages and snapshots.
// An etcd may write to the backend meanwhile.
#pragma once

#include "rescue/common/base/file.h"
#include "rescue/etcd/mvcc/leaf_records.h"
#include "rescue/etcd/mvcc/online_sweep.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::undelete {

struct KeyCopy {
  std::uint64_t wanted = 0;  // the revision of the value that was deleted; 0: not known
  std::uint64_t found = 0;   // that of the copy: the newest one up to there; 0: there is none
  Bytes value;               // the copy
  bool is_last = false;      // proven: nothing came between the copy and the deletion

  bool had_lease = false;
  std::uint64_t deleted = 0;  // the revision of the deletion, if the database still has it

  void Offer(std::uint64_t revision, ByteView newer, std::uint64_t lease = 0);
};
using KeyCopies = std::map<std::string, KeyCopy, std::less<>>;
using WantsKey = std::function<bool(std::string_view key)>;

// On any page of a backend, or of a database from a snapshot, also on those that nothing leads to:
// nothing of a page is written over before it is used again.
Status FindCopies(const ReadableFile& database, KeyCopies& copies);

// Visits the puts of wanted keys on the same pages, in no order and possibly more than once.
Status ForEachCopy(const ReadableFile& database, const WantsKey& wants,
                   const std::function<void(const etcd::LeafRecord&)>& visit);

// Returns the newest value of each wanted key that exists.
Result<KeyCopies> ReadCurrentValues(const FileView& data, std::string_view path,
                                    const WantsKey& wants);

// Visits the puts of a database in their order, up to the revision `last`.
Status ForEachPut(const FileView& data, std::string_view path, std::uint64_t last,
                  const std::function<bool(const etcd::KeyRecord&)>& wants,
                  const std::function<void(std::string_view key, ByteView value)>& visit);

// What a log has of a backend, at least.
struct LogReach {
  std::uint64_t first = 0;  // before this revision it may lack some
  std::uint64_t last = 0;   // after it, too
};
// Until they are compacted, deletions stand in the backend (`path` in `data`), and the values before
// them: adds keys whose deletion the log no longer has, and finds the last value of those that were
// deleted by somebody who did not name it.
Status FindInHistory(const FileView& data, std::string_view path, const LogReach& log,
                     const WantsKey& wants, KeyCopies& copies);

// Adds keys that a snapshot of its past has, and the backend no longer.
Status FindVanished(const FileView& data, std::string_view path, const ReadableFile& snapshot,
                    const WantsKey& wants, KeyCopies& copies);

// Returns the Raft index of the last entry that was applied to a backend, or 0 if it is unreadable.
Result<std::uint64_t> ReadAppliedIndex(const FileView& data, std::string_view path);

}  // namespace rescue::undelete
