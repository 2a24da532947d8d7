// Finds the keys that refer to a lease that does not exist, as earlier releases restored them from
// delta snapshots. One `put --ignore-lease` on such a key makes every member panic at each start.
#pragma once

#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/key_outline.h"

namespace rescue::check {

class LeaseScan {
 public:
  // `backend` must have been read before the records. Without it, nothing is found.
  explicit LeaseScan(const std::optional<etcd::Backend>& backend);

  // Takes the records in the order of their revisions.
  void Add(const etcd::KeyOutline& record);
  // Reads the suspects again: a compaction may have hidden a deletion from the first pass.
  std::vector<std::string> ConfirmKeys(const FileView& data, std::string_view path) const;

  bool Exists(std::uint64_t lease) const { return leases_.contains(lease); }

 private:
  std::set<std::uint64_t> leases_;
  std::uint64_t revision_ = 0;                                  // at which those were all leases
  std::map<std::string, std::uint64_t, std::less<>> suspects_;  // with their revisions
};

}  // namespace rescue::check
