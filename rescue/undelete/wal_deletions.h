// Which keys were deleted, and which values they had, by what the log still holds of them: days on a
// quiet cluster, long after etcd has compacted them.
//
// A log that does not begin with the first entry tells no revisions. But who changes or deletes a
// key of Kubernetes' names the revision of the value that he has seen, and that is the value's name:
// wherever a copy with this revision lies, it is the one that was deleted.
#pragma once

#include "rescue/base/file.h"
#include "rescue/raftlog/log.h"

namespace rescue::undelete {

struct PastValue {
  static constexpr std::uint32_t kElsewhere = ~std::uint32_t{0};
  std::uint64_t revision = 0;        // 0: nothing in the log names it
  std::uint32_t entry = kElsewhere;  // in Log::entries: the one that has the value
  std::uint32_t offset = 0;          // in that entry's data
  std::uint64_t digest = 0;          // as DigestOf gives it
};

struct DeletedKey {
  std::string key;
  std::uint32_t deleted = 0;    // in Log::entries
  std::int64_t deleted_at = 0;  // seconds since 1970; 0: nothing tells
  // Those of the life that ended so, oldest first. Only the first one can be elsewhere; there are
  // none when the log has and names none.
  std::vector<PastValue> values;
  std::optional<PastValue> now;  // it is there again, with this value
};

struct Deletions {
  std::vector<DeletedKey> keys;  // in the order in which they were deleted
  std::uint64_t writes = 0;      // requests in the log that may have taken a revision
};

// `wants` chooses the keys. An etcd may write to the log meanwhile. Fails when something could not be
// read.
Result<Deletions> FindDeletions(const FileView& data, const raftlog::Log& log,
                                const std::function<bool(std::string_view key)>& wants);

// Reads values that the log has, each by itself: its entry may hold 10,000 others.
class PastValueReader {
 public:
  // Keeps all segments open: an etcd that runs removes the oldest one at any time. `log` must
  // outlive it.
  static Result<PastValueReader> Open(const FileView& data, const raftlog::Log& log);

  // Error "log-changed" when something else is there by now.
  Result<Bytes> Read(const PastValue& value) const;

 private:
  std::span<const raftlog::EntryRef> entries_;
  std::vector<std::unique_ptr<ReadableFile>> segments_;
};

}  // namespace rescue::undelete
