// The known states of the keys that some requests read or write, by revision.
#pragma once

#include "rescue/etcd/mvcc/wal_window.h"

namespace rescue::etcd {

struct KnownState {
  std::uint64_t revision = 0;  // of the write; 0 if none is known
  KeyState state;
  bool is_exact = true;       // False: `created` and `version` are guessed.
  bool is_compacted = false;  // A compaction has removed its record.
};

class KeyHistory {
 public:
  // Follows the keys that the requests name, those in their ranges, and those of revoked leases.
  explicit KeyHistory(std::span<const WalRequest> requests);

  bool Follows(std::string_view key, std::uint64_t lease) const;

  // Of the states before revision `keep_from`, only the last one is kept.
  void Add(std::string_view key, const KnownState& known, std::uint64_t keep_from = 0);
  void Remove(std::string_view key, std::uint64_t revision);

  // Returns the last known state up to and including `revision`.
  KnownState At(std::string_view key, std::uint64_t revision) const;

  // Returns every followed key on which the request's effect may depend.
  std::vector<std::string_view> KeysOf(const KeyRequest& request) const;

 private:
  std::vector<KnownState>& StatesOf(std::string_view key);
  void AddRange(std::string_view from, std::string_view range_end);
  bool IsInAnyRange(std::string_view key) const;

  std::map<std::string, std::vector<KnownState>, std::less<>> states_;  // ascending
  std::vector<bool> hashes_;                                            // of the keys in `states_`
  std::map<std::string, std::string, std::less<>> ranges_;              // disjoint
  std::map<std::uint64_t, std::set<std::string, std::less<>>> keys_of_revoked_;
};

// Visits the key and the range end of every comparison, put and deletion in the operation.
void ForEachKeyRange(const Operation& operation,
                     const std::function<void(std::string_view, std::string_view)>& visit);

}  // namespace rescue::etcd
