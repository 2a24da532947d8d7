// Where two copies have parted, and how many writes each has since. This is the core of
// compare_members.h, through which other libraries use it. Pure.
//
// A write is a request that took a revision. Writes are numbered like revisions, but without the
// bumps, so that the same write has the same number in every copy:
//
//     number        ...  20  21          22          23
//     m0, rescued   ...  20  1000000021                   1 write of its own
//     m1, went on   ...  20  21          22          23   3 writes of its own
//
// Evidence narrows down the number of the last common write. Equal samples and hashes raise its
// lower bound, and different ones lower its upper bound. Raft positions and bumps raise the lower
// bound only if nothing contradicts them. Without evidence, each copy may have only writes of its
// own.
//
// Not guaranteed: a difference between two samples goes unnoticed without hashes, and a bump that
// is no multiple of kRevisionUnit counts as writes in a copy that does not show it.
#pragma once

#include "rescue/etcd/inspect/copy.h"

namespace rescue::etcd {

// A number of writes, as far as it is known.
struct WriteCount {
  std::uint64_t at_least = 0;
  std::optional<std::uint64_t> at_most = 0;  // absent if there is no bound

  static WriteCount Unknown() { return {.at_most = std::nullopt}; }
  bool none() const { return at_most == 0U; }
  bool operator==(const WriteCount&) const = default;
};

// "no writes", "1 write", "up to 5 writes", "3 to 5 writes" or "an unknown number of writes".
std::string Describe(const WriteCount& writes);

// Returns by how much `a` is above `b`, or 0.
inline std::uint64_t Excess(std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); }

// Numbers the writes of some copies alike.
class WriteNumbering {
 public:
  explicit WriteNumbering(std::span<const Copy> copies);

  // 0 for the revision of an empty database.
  std::uint64_t NumberOf(const Copy& copy, std::uint64_t revision) const;
  std::uint64_t Applied(const Copy& copy) const { return NumberOf(copy, copy.revision); }
  // With the writes that are only in the WAL.
  std::uint64_t Total(const Copy& copy) const { return Applied(copy) + copy.unapplied_writes; }

 private:
  std::uint64_t WithoutBumps(const Copy& copy, std::uint64_t revision) const;

  std::vector<RevisionBump> bumps_;  // of all copies
  std::uint64_t highest_ = 0;        // of WithoutBumps
};

struct Parting {
  // One of them has gone its own way: by a rescue, a restore, or a new bootstrap.
  bool has_forked = false;
  bool is_explained = false;  // by the traces of a rescue, or by different cluster IDs
  // They have different data at the same point, whether by a fork or by corruption.
  bool differs = false;
  // One only lacks the other's newest entries, so that they can be members of one cluster.
  bool is_one_history = false;
  std::optional<std::uint64_t> different_revision;  // the first copy's lowest such sample
  WriteCount only_first;
  WriteCount only_second;
};

Parting FindParting(const Copy& first, const Copy& second, const WriteNumbering& numbering);

// Returns the first index at which both WALs have an entry, with different terms.
std::optional<std::uint64_t> FirstConflict(const Copy& a, const Copy& b);
// Unknown unless the two have hashes of the same revisions.
Fact HaveSameHash(const Copy& a, const Copy& b);

}  // namespace rescue::etcd
