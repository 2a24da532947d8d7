// Bounds the revision of the key space at any WAL entry, from the entries at which it is known. This
// is for a WAL that cannot be replayed from its start.
#pragma once

#include "rescue/etcd/mvcc/wal_window.h"

namespace rescue::etcd {

class RevisionTimeline {
 public:
  // `window` is ordered newest first. Any entry that it lacks may have written.
  explicit RevisionTimeline(std::span<const WalRequest> window);

  // The key space was at `revision` after the entry `index`.
  void AddState(std::uint64_t index, std::uint64_t revision) { known_[index] = revision; }
  // The entry `index` wrote `revision`.
  void AddWrite(std::uint64_t index, std::uint64_t revision);

  // Returns the bounds after the entry `index`.
  RevisionRange At(std::uint64_t index) const;

 private:
  std::uint64_t CountPossibleWrites(std::uint64_t after, std::uint64_t through) const;

  std::vector<std::uint64_t> without_write_;      // indexes, ascending
  std::map<std::uint64_t, std::uint64_t> known_;  // revisions by index
};

}  // namespace rescue::etcd
