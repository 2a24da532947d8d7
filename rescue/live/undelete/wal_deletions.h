// Which keys were deleted, and which values they had, by what the log still holds of them: days on a
// quiet cluster, long after etcd has compacted them.
//
// A log that does not begin with the first entry tells no revisions. But who changes or deletes a
// key of Kubernetes' names the revision of the value that he has seen, and that is the value's name:
// wherever a copy with this revision lies, it is the one that was deleted.
#pragma once

#include "rescue/common/base/file.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/live/undelete/wal_clock.h"

namespace rescue::undelete {

struct PastValue {
  static constexpr std::uint32_t kElsewhere = ~std::uint32_t{0};
  std::uint64_t revision = 0;        // 0: nothing in the log names it
  std::uint32_t entry = kElsewhere;  // in Log::entries: the one that has the value
  std::uint32_t offset = 0;          // in that entry's data
  std::uint64_t digest = 0;          // as DigestOf gives it
  bool is_doubtful = false;          // the WAL does not show whether etcd applied this write
};

// A key from its creation to its deletion.
struct KeyLife {
  // Oldest first. It is empty if the WAL refers to no value. The first can be elsewhere, and so can
  // the last if the one before it is doubtful.
  std::vector<PastValue> values;
  std::uint32_t deleted = 0;  // in Log::entries
  bool had_lease = false;
  bool is_deletion_doubtful = false;
};

struct DeletedKey {
  std::string key;
  std::vector<KeyLife> lives;      // the most recent ones, oldest first; none if it is only watched
  std::vector<PastValue> present;  // the values since the last deletion, if the key exists now
};

struct RangeDeletion {
  std::string from;
  std::string end;
  std::uint32_t entry = 0;
  std::uint64_t writes_before = 0;  // as Deletions::writes, up to and including this request
};

struct Deletions {
  std::vector<DeletedKey> keys;  // in the order of their last deletions
  std::vector<RangeDeletion> ranges;
  // The last revocation of a lease that is older than the WAL, if leased keys are included. It has no
  // bounds, because any key may have had that lease.
  std::optional<RangeDeletion> old_lease;
  WalClock clock;
  std::uint64_t writes = 0;  // requests in the WAL that may have taken a revision
};

struct WalFilter {
  std::function<bool(std::string_view key)> wants;
  // Optional: a wanted key with such a put is reported even if it was never deleted.
  std::function<bool(std::string_view key, ByteView value)> watches = {};
  // Optional: is called for puts and deletions of any key. A deletion has no value.
  std::function<void(std::string_view key, std::optional<ByteView> value)> observe = {};
  bool includes_leased_keys = false;  // whether wanted keys may expire with a lease
};

// An etcd may write to the WAL meanwhile. Fails when something could not be read. `backend`
// supplies the users and alarms, and must have been read before the WAL.
Result<Deletions> FindDeletions(const FileView& data, const raftlog::Log& log,
                                const WalFilter& filter,
                                const std::optional<etcd::Backend>& backend = {});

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
