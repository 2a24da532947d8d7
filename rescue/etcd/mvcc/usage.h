// What fills a database: live data, history and free pages, and the keys by prefix. No value is
// kept, and memory grows only with the number of keys (key_table.h).
#pragma once

#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/mvcc/key_prefix.h"

namespace rescue::etcd {

struct Usage {
  // The pages that etcd compares with its quota. The next three fields add up to this.
  std::uint64_t size = 0;
  std::uint64_t live_bytes = 0;     // current revisions, leases, users and members
  std::uint64_t history_bytes = 0;  // older revisions and deleted keys, which compaction frees
  std::uint64_t free_bytes = 0;     // which defragmentation gives back
  // The size after `apply --compact`. If this reaches the quota, compaction is not enough.
  std::uint64_t compacted_size = 0;
  std::vector<PrefixUsage> prefixes;  // the largest first
};

struct UsageOptions {
  // An earlier check of this file. Without one, the pages are checked first.
  const bolt::CheckReport* check = nullptr;
  std::string within = {};  // limits Usage::prefixes, as in PrefixTable
};

// Reads every record of a database or snapshot file once. Errors: those of bolt::Check and
// ForEachKeyRecord; "too-many-keys" (kRefused).
Result<Usage> MeasureUsage(const ReadableFile& file, const UsageOptions& options = {});

// "2 GiB: 210 MiB live data, 1.7 GiB history, 96 MiB free pages"
std::string DescribeSplit(const Usage& usage);
// "events 1.2 GiB (3120 keys), pods 400 MiB (90 keys)", with history. Empty if there are no keys.
std::string DescribeLargest(std::span<const PrefixUsage> prefixes, std::size_t count = 3);

// Returns the prefix with the most live data, or nullopt. Its figures include longer prefixes,
// because deleting it deletes those too.
std::optional<PrefixUsage> LargestLivePrefix(std::span<const PrefixUsage> prefixes);

}  // namespace rescue::etcd
