// What strategy restore makes of a backend and the log entries after it: the only member of a new
// cluster. PlanRestore puts it in the place of the old one (replace_wal.cc); backup/ builds it beside.
#pragma once

#include "rescue/etcd/bolt/transaction.h"
#include "rescue/etcd/plan/plan_steps.h"
#include "rescue/etcd/plan/wal_tail.h"
#include "rescue/etcd/raftlog/continuation.h"

namespace rescue::etcd {

struct NewMember {
  explicit NewMember(Plan begun) : plan(std::move(begun)) {}

  Plan plan;  // all but its edits
  bolt::CommitPlan backend;
  NewSnapshot snapshot;
  // Without its entries, which `carry` and `through` tell (TailReader).
  raftlog::FreshLog log;
  CarryOptions carry;
  std::uint64_t through = 0;
  std::uint64_t tail_bytes = 0;          // of the carried entries
  std::vector<raftlog::Entry> appended;  // after them: the requests that end a compaction
};
// What a log entry takes beside its data, at most.
inline constexpr std::uint64_t kMostFrame = 64;

// Errors: those of PlanRestore.
Result<NewMember> PlanNewMember(const FileView& data, const Findings& findings,
                                const PlanOptions& options);

// The new log, piece by piece; `data` holds the old one.
Status WriteNewLog(const FileView& data, const Findings& findings, const NewMember& member,
                   const raftlog::TakeBytes& take);

// Writes it where nobody uses anything yet: `place` holds the backend (`data` shows the same one)
// and no log. Nothing is synced.
Status BuildNewMember(FileSystem& place, const FileView& data, const Findings& findings,
                      const NewMember& member);

// Gives the plan its edits, which put the new member in the place of the old one.
//
// The order of the writes stands in replace_wal.cc: as long as possible everything that was there is still
// in place, and an etcd that somebody starts in between finds the old state, the new one, or no log
// to open. The old files go into before-restore/ in their directories. `tight_space`: there is no
// room for two logs. The old files are removed first (their content goes to the journal, which then
// has to lie elsewhere), and nothing is kept beside. The last segment becomes the guard first, in
// the room of the zeros that it ends with; an etcd that has not preallocated any leaves no room for
// that, and nothing keeps it from starting in between. A log with a long tail is not in the plan:
// it is built in member/wal.new when the plan is carried out, and that directory changes places
// with member/wal. Errors: kRefused "tail-too-large" where that cannot be done and the tail is too
// long for a plan, "name-taken".
Status PlanSwap(const FileView& data, const Findings& findings, const PlanOptions& options,
                NewMember& member);

}  // namespace rescue::etcd
