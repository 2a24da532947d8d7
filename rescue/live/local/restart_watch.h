// Watches the WAL for the etcd that a supervisor starts after a rescue.
#pragma once

#include "rescue/etcd/raftlog/log.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// Returns whether a supervisor would start etcd again after `process` was killed.
Fact WouldBeRestarted(const datadir::Target& target, pid_t process);
// Waits a few seconds for another etcd on this data, and returns whether one appeared.
bool WaitForSuccessor(const datadir::Target& target);

// Returns the newest term in the WAL, or the largest number if the WAL cannot be read.
std::uint64_t NewestTerm(const datadir::Target& target, const raftlog::Log* earlier);
// Waits until an etcd runs on this data and is the leader, which shows in a WAL entry of a term
// after `term`. Returns false after a minute, or if a signal arrives.
bool WaitUntilItLeads(const datadir::Target& target, std::uint64_t term,
                      const raftlog::Log* earlier);

}  // namespace rescue::live
