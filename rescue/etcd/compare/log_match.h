// What the Raft logs of two copies prove about their histories. Pure, and private to this library.
//
// Terms and indexes alone prove no common past, because a restore, a rollback and a new bootstrap
// repeat them. A request has a unique ID, so an equal entry does. All entries of its term then come
// from the same leader, and by Raft's log matching, so do all before them.
#pragma once

#include "rescue/etcd/compare/copy.h"

namespace rescue::etcd {

struct LogMatch {
  // The last entry that both are proven to have, or 0.
  std::uint64_t proven = 0;
  // The last entry that both have if terms and indexes can be believed, or 0.
  std::uint64_t apparent = 0;
  // The first entry that has different terms in the two.
  std::optional<std::uint64_t> conflict = {};
  bool breaks_raft = false;  // Two members of one cluster cannot have these logs.
  bool has_left = false;     // One has removed the other by force, or has another cluster ID.
};

LogMatch MatchLogs(const Copy& a, const Copy& b);

// Returns the first index at which both WALs have an entry, with different terms.
std::optional<std::uint64_t> FirstConflict(const Copy& a, const Copy& b);
// The last entry that it has, in its WAL or in its database.
std::uint64_t LastEntryOf(const Copy& copy);
// Returns how many writes the entries after `index` hold at most.
std::uint64_t WritesAfterEntry(const Copy& copy, std::uint64_t index);
// Whether its database is ahead of its WAL. etcd then applies no write, even if it has a leader.
bool SkipsWrites(const Copy& copy);
bool HaveOtherIds(const Copy& a, const Copy& b);

}  // namespace rescue::etcd
