// The newest requests of the WAL beside the newest revisions of a database: which request wrote
// which revision. Each revision takes one request, but not every request takes a revision.
#pragma once

#include <unordered_set>

#include "rescue/etcd/mvcc/replay.h"

namespace rescue::etcd {

struct WalRequest {
  raftlog::Entry entry;
  KeyRequest request;  // Its views point into `entry`.
};

struct WindowLimits {
  std::size_t requests = 0;
  std::uint64_t bytes = 0;
};

// Returns the requests up to entry `through`, newest first. The window ends at either limit, but not
// before it holds a request that may write.
Result<std::vector<WalRequest>> ReadWalWindow(const FileView& data, const raftlog::Log& log,
                                              std::uint64_t through, const WindowLimits& limits);

// Returns true for a request after which etcd may accept or reject other writes than before: a
// change of alarms, users or roles.
bool ChangesRules(const WalRequest& request);

// Returns true for a grant whose TTL etcd accepts (lease/lessor.go, MaxLeaseTTL).
inline bool GrantsLease(const KeyRequest& request) {
  return request.kind == RequestKind::kLeaseGrant && request.lease_ttl <= 9'000'000'000;
}

// The records that a database holds of one revision.
struct RevisionRecords {
  std::uint64_t main = 0;
  std::vector<HeldRecord> records;
  // The position in the window of the request that wrote it, as MatchRevisions found it.
  std::optional<std::size_t> writer;

  // A revision bump leaves one record without a key.
  bool is_bump() const { return records.front().key.empty(); }
};

// Adds a record to revisions that are collected newest first.
void AddOlderRecord(const KeyRecord& record, std::vector<RevisionRecords>& revisions);

// Sets `writer` of each revision, newest first, to the newest request that can have written it and
// is older than the writer of the revision above.
void MatchRevisions(std::span<const WalRequest> window, std::span<RevisionRecords> revisions);

// The keys that some requests may have changed. The requests must outlive this object.
class TouchedKeys {
 public:
  void Add(const KeyRequest& request);
  void AddDeletions(const KeyRequest& request);
  bool Contains(std::string_view key) const;
  // Revoking a lease deletes keys that the request does not name.
  bool revokes_leases() const { return !revoked_.empty(); }
  bool Revokes(std::uint64_t lease) const { return revoked_.contains(lease); }

 private:
  std::unordered_set<std::uint64_t> revoked_;
  std::unordered_set<std::string_view> keys_;
  std::vector<const Operation*> ranges_;
};

}  // namespace rescue::etcd
