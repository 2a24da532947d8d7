// Holds consecutive requests of the WAL in memory, for comparing them with a database
// (alignment.h).
#pragma once

#include <unordered_set>

#include "rescue/etcd/mvcc/replay.h"

namespace rescue::etcd {

struct WalRequest {
  raftlog::Entry entry;
  KeyRequest request;  // Its views point into `entry`.
};

struct WindowLimits {
  std::size_t changes = 0;  // A request counts once for each key that it writes, and at least once.
  std::uint64_t bytes = 0;
};

// Returns the requests after entry `after` and up to entry `through`, newest first. The window ends
// at either limit, but not before it holds a request that may write.
Result<std::vector<WalRequest>> ReadWalWindow(const FileView& data, const raftlog::Log& log,
                                              std::uint64_t through, const WindowLimits& limits,
                                              std::uint64_t after = 0);

// Returns true for a request after which etcd may accept or reject other writes than before: a
// change of alarms, users or roles.
bool ChangesRules(const WalRequest& request);

// Returns true for a put that only an alarm or a missing permission can reject.
inline bool IsUnconditionalPut(const KeyRequest& request) {
  const Operation& put = request.operation;
  return request.kind == RequestKind::kPut && put.lease == 0 && !put.keeps_value &&
         !put.keeps_lease;
}

// A key, and the revision at which the sender of a request had seen it.
struct SeenRevision {
  std::string_view key;
  std::uint64_t revision = 0;  // 0: the key did not exist
};

// Returns the revisions at which the sender had seen keys created or last changed.
std::vector<SeenRevision> SeenBy(const KeyRequest& request);

// Recognizes a transaction that writes a key only if it is unchanged, which is how Kubernetes
// writes.
std::optional<SeenRevision> FindGuard(const KeyRequest& request);

// Returns false if the request is guarded by revision 1, which no key can have.
inline bool CanSucceed(const KeyRequest& request) {
  const auto guard = FindGuard(request);
  return !guard || guard->revision != 1;
}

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
