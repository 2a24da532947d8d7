// Everything in a database but its keys: the consistent index, leases, members, users and alarms.
// These buckets are small, and each commit writes a new root page for them, so a corrupt file usually
// holds several versions.
#pragma once

#include "rescue/etcd/mvcc/wal_window.h"
#include "rescue/etcd/reconstruct/damaged_member.h"
#include "rescue/etcd/reconstruct/leaf_coverage.h"

namespace rescue::etcd {

using BucketRecords = std::map<std::string, Bytes>;
using SmallBuckets = std::map<std::string, BucketRecords>;

struct RootPage {
  const ScannedFile* file = nullptr;
  std::uint64_t page = 0;
  bool has_meta_page = false;  // The newest meta page points to it.
  std::uint64_t consistent_index = 0;
  KeyTree keys;
  std::optional<std::uint64_t> last_revision;  // if its tree shows that

  bolt::Database database() const;
};

// Returns the usable root pages of a file, the most recent first.
Result<std::vector<RootPage>> ReadRootPages(const ScannedFile& file);

// Returns nullopt if the bucket is corrupt.
Result<std::optional<std::set<std::uint64_t>>> ReadLeaseIds(const RootPage& root);

struct RootState {
  SmallBuckets buckets;
  std::vector<std::string> doubts;  // what could not be recovered, one sentence each
};

// What a root page is brought forward or back to.
struct StateTarget {
  std::uint64_t consistent_index = 0;
  std::uint64_t compacted = 0;
  bool is_compaction_finished = true;  // Otherwise etcd resumes it.
  std::uint64_t scheduled = 0;  // the last compaction that etcd accepted, which it runs at startup
  // The WAL's requests that name no key, newest first, from the entry `window_start` on.
  std::span<const WalRequest> window;
  std::uint64_t window_start = 0;  // 0 if the WAL does not fit the database
  const std::set<std::uint64_t>* leases_of_keys = nullptr;
};

// Takes each bucket from the first of `roots` that has it intact and up to date. Leases and members
// follow from the WAL where no root page has them.
Result<RootState> RecoverRootState(std::span<const RootPage> roots, const DamagedMember& member,
                                   const StateTarget& target);

}  // namespace rescue::etcd
