// Everything in a database but its keys: the consistent index, leases, members, users and alarms.
// These buckets are small, and each commit writes a new root page for them, so a corrupt file usually
// holds several versions.
#pragma once

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/key_merge.h"
#include "rescue/etcd/mvcc/wal_window.h"

namespace rescue::etcd {

using BucketRecords = std::map<std::string, Bytes>;
using SmallBuckets = std::map<std::string, BucketRecords>;

struct RootPage {
  std::uint64_t page = 0;
  std::uint64_t consistent_index = 0;
  std::uint64_t compacted = 0;  // also by a compaction that is only scheduled
  KeyTree keys;
};

// Returns the usable ones of `pages`, by descending consistent index. Of equal ones, the earlier in
// `pages` comes first.
Result<std::vector<RootPage>> ReadRootPages(const ReadableFile& file, const bolt::Meta& meta,
                                            std::span<const std::uint64_t> pages);

struct RootState {
  SmallBuckets buckets;
  std::vector<std::string> doubts;  // what could not be recovered, one sentence each
};

// What a root page is brought forward or back to.
struct StateTarget {
  std::uint64_t consistent_index = 0;
  std::uint64_t compacted = 0;
  std::uint64_t finished_compaction = 0;  // If that is older, etcd resumes the compaction.
  std::span<const WalRequest> window;  // the end of the WAL; empty if it does not fit the database
  const std::set<std::uint64_t>* leases_of_keys = nullptr;
};

// Takes each bucket from the first of `roots` that has it intact and up to date. Leases and members
// follow from the WAL where no root page has them.
Result<RootState> RecoverRootState(const ReadableFile& file, const bolt::Meta& meta,
                                   std::span<const RootPage> roots, const Findings& findings,
                                   const StateTarget& target);

}  // namespace rescue::etcd
