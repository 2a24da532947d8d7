// Makes a KeyIndex from writes in any order, with little more memory than the result takes.
#pragma once

#include <unordered_map>
#include <unordered_set>

#include "rescue/etcd/compare/key_index.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::etcd {

class KeyIndexBuilder {
 public:
  // A key with a long lease is no heartbeat. Call this before the keys of the lease are added.
  void AddLease(const Lease& lease);
  // `state.created` is 0 for a deletion. Adding a write twice does no harm.
  void Add(std::string_view key, std::uint64_t revision, const KeyState& state,
           bool is_presumed = false);
  // `revision` and `compacted` are as in KeyIndex.
  KeyIndex Finish(std::uint64_t revision, std::uint64_t compacted) &&;

 private:
  std::uint16_t GroupOf(std::string_view key);
  void KeepName(std::uint64_t hash, std::string_view key);
  void Settle(std::size_t number);
  void DescribeGroups();

  KeyIndex index_;
  std::array<std::size_t, KeyIndex::kShards> sorted_{};  // the length of each shard's sorted part
  std::array<std::size_t, KeyIndex::kShards> superseded_{};  // in that part
  // The writes after that part that may supersede another one.
  std::array<std::size_t, KeyIndex::kShards> rewrites_{};
  std::vector<KeyVersion> scratch_;
  GapFinder gaps_;
  std::unordered_set<std::uint64_t> long_leases_;
  std::vector<std::string> directories_ = {""};                     // of each group
  std::unordered_map<std::uint64_t, std::uint16_t> group_numbers_;  // by the directory's hash
  std::uint16_t last_group_ = 0;
  // The hashes of names that were kept lately, so that heartbeats do not push out other names.
  std::vector<std::uint64_t> named_ = std::vector<std::uint64_t>(16384);
  std::uint64_t bytes_in_range_ = 0;
};

}  // namespace rescue::etcd
