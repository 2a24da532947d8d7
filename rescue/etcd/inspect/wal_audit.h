// Finds the writes in the WAL that a state of the database lacks.
//
// It looks at one key at a time, and needs no revisions. If the key's last record is not from a
// request or a later one, that request must have left the key alone. So it is applied to that
// record, and if etcd's rules (replay.h) say that it writes, the write is missing.
#pragma once

#include <deque>
#include <unordered_map>
#include <unordered_set>

#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/key_table.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::etcd {

struct LackingWrite {
  std::uint64_t entry = 0;  // 0 if only a page shows the write
  bool is_certain = true;   // False: etcd may have rejected it, or a comparison may have failed.
};
using LackingWrites = std::map<std::string, LackingWrite, std::less<>>;  // by key

// Returns the last entry whose writes may have been lost or replaced before: by an earlier rescue,
// which has reported that, or by etcd's --force-new-cluster.
std::uint64_t LastEntryBeforeAudit(const raftlog::Log& log);

// Call its functions in the order in which they are declared.
class WalAudit {
 public:
  // Without `has_all_keys`, only the keys that were written since the first request are known.
  WalAudit(const Backend& backend, bool has_all_keys, std::size_t expected_records = 0);
  WalAudit(const WalAudit&) = delete;
  WalAudit& operator=(const WalAudit&) = delete;

  // Takes the state's records in ascending order.
  void AddRecord(std::string_view key, std::uint64_t revision, KeyState state);
  Status EndRecords();
  bool has_version_gap() const { return has_version_gap_; }
  // Returns the revision of the key's last record, which may be a deletion, or 0.
  std::uint64_t RevisionOf(std::string_view key);
  bool IsLive(std::string_view key);
  // A page has this put, and the state has no record of its key. A later deletion explains that.
  void ExpectDeletion(const HeldRecord& put);

  // Takes consecutive requests, up to the last one that the state has applied.
  void Follow(std::uint64_t entry, const KeyRequest& request, Fact is_admitted);

  // Whether requests have deleted keys that they do not name, so that CheckLiveKey has work to do.
  bool has_unnamed_deletions() const { return !deleted_ranges_.empty() || has_revoked_live_key_; }
  void CheckLiveKey(std::string_view key);

  LackingWrites Finish();

 private:
  // For each key, the last entry with a range that includes it.
  class RangeEntries {
   public:
    void Add(const Operation& range, std::uint64_t entry);
    std::uint64_t At(std::string_view key) const;
    bool empty() const { return from_.empty(); }

   private:
    std::map<std::string, std::uint64_t, std::less<>> from_;  // up to the next element
  };

  struct LastRecord {
    KeyTable::Fingerprint key;
    KeyState state;                     // A deletion has only `modified`.
    std::uint64_t written_at : 63 = 0;  // the last entry that can have left this record
    std::uint64_t is_open : 1 = 0;      // The key is in `open_`.
  };
  // A write that nothing has explained so far.
  struct OpenWrite : LackingWrite {
    std::uint64_t lease = 0;  // whose end would explain it
    bool is_conditional = false;
    bool has_later_lease = false;  // A later write may have attached the key to another lease.
  };

  void KeepNewRecords();
  LastRecord* Find(std::string_view key);
  std::optional<KeyState> StateForRules(std::string_view key);
  bool Explains(std::uint64_t entry, const Operation& write);
  void FollowLease(std::uint64_t entry, const KeyRequest& request, Fact is_admitted);
  void OpenIfWritten(std::uint64_t entry, const KeyRequest& request, Fact is_admitted,
                     std::span<const Operation* const> writes);
  void OpenIfUpdated(std::uint64_t entry, const KeyRequest& request);
  bool IsDeletedLater(std::string_view key, const OpenWrite& write);

  const bool has_all_keys_;
  KeyTable positions_;  // in `records_`
  // Their lookups wait until the slots have arrived in the cache.
  std::vector<LastRecord> new_records_;
  bool is_full_ = false;
  bool has_version_gap_ = false;
  std::deque<LastRecord> records_;
  std::size_t last_found_ = 0;           // in `records_`
  std::set<std::uint64_t> live_leases_;  // that any put among the records has
  std::map<std::string, KeyState, std::less<>> expected_;
  std::map<std::string, OpenWrite, std::less<>> open_;
  std::unordered_set<std::uint64_t> deleted_keys_;  // the hashes of those that have no record

  KeySpace rules_;
  std::set<std::string_view> hidden_keys_;  // from the rules, during one request
  RangeEntries deleted_ranges_;
  RangeEntries maybe_deleted_ranges_;
  std::unordered_map<std::uint64_t, std::uint64_t> revoked_at_;
  std::unordered_map<std::uint64_t, std::uint64_t> maybe_changed_at_;  // granted or revoked
  std::uint64_t last_revocation_ = 0;
  bool has_revoked_live_key_ = false;
};

}  // namespace rescue::etcd
