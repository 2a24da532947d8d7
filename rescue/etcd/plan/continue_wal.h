// Continues a member's own WAL with new entries, and rewrites the unapplied entries that would have
// another effect on the changed database. An entry is rewritten by appending it again with the same
// index, which overrides the old one. Private to this library.
#pragma once

#include "rescue/etcd/plan/plan.h"
#include "rescue/etcd/raftlog/continuation.h"

namespace rescue::etcd {

struct WalContinuation {
  // etcd may be started between the write to the database and the last write to the WAL. This
  // append comes before both, and makes that harmless:
  //  - With a bump, nothing newer than the database counts as committed. etcd would apply such
  //    entries, and compare revisions that were bumped since.
  //  - With a compaction or a cleared alarm, entries are replaced that would have another result on
  //    the new database. They keep their terms, because their result on the old one stays the same.
  raftlog::AppendPlan hold_back;
  std::optional<raftlog::Log> held_log;  // the WAL after that append, if it writes anything

  // The last append: these entries replace all after `keep_through`, and are committed.
  std::uint64_t keep_through = 0;
  std::vector<raftlog::Entry> entries;
  raftlog::HardState hard_state;

  bool empty() const { return entries.empty() && hold_back.edits.empty(); }
};

// Keeps the entries up to `through`, and gives `appended` the indexes and the term that follow.
// Reads and completes Plan::wal, so the changes to the database must have been planned.
Result<WalContinuation> ContinueWal(const FileView& data, const Findings& findings,
                                    std::uint64_t through, std::vector<raftlog::Entry> appended,
                                    Plan& plan);

// Returns the edits of the last append. `mark` is the record of a new Raft snapshot.
Result<edit::EditList> CommitWal(const Findings& findings, const WalContinuation& wal,
                                 std::optional<raftlog::SnapshotMark> mark, Plan& plan);

}  // namespace rescue::etcd
