// Reads a data directory while etcd may be writing to it.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// A write that happens during a read looks like corruption. This calls `read` until it returns
// true, or until no file has changed during a call. Returns false if etcd never pauses for long
// enough.
bool ReadConsistently(const datadir::Target& target, const std::function<bool()>& read);
// The error for that case.
std::unexpected<Error> WritesTooMuch(const datadir::Target& target,
                                     std::string_view writer = "etcd");

// Returns the newest term in the WAL, or the largest number if the WAL cannot be read.
std::uint64_t NewestTerm(const datadir::Target& target);
// Waits until an etcd runs on this data and is the leader, which shows in a WAL entry of a term
// after `term`. Returns false after a minute, or if a signal arrives.
bool WaitUntilItLeads(const datadir::Target& target, std::uint64_t term);

}  // namespace rescue::live
