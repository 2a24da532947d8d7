#include "rescue/etcd/plan/continue_wal.h"

#include "rescue/common/edit/overlay.h"

namespace rescue::etcd {
namespace {

// Returns the unapplied entries from the first one that changes up to `through`, so that they can
// override themselves. An entry is either in `replaced`, or renumbered.
Result<std::vector<raftlog::Entry>> EntriesToRewrite(const FileView& data, const raftlog::Log& log,
                                                     const std::map<std::uint64_t, Bytes>& replaced,
                                                     const Renumbering& renumbering,
                                                     std::uint64_t applied, std::uint64_t through) {
  std::vector<raftlog::Entry> entries;
  if (renumbering.by == 0 && replaced.empty()) return entries;
  raftlog::EntryReader reader(data, log);
  for (std::uint64_t index = applied + 1; index <= through; ++index) {
    const auto* ref = log.Find(index);
    if (ref == nullptr) continue;
    ASSIGN_OR_RETURN(auto entry, reader.Read(*ref));
    std::optional<Bytes> changed;
    if (const auto it = replaced.find(index); it != replaced.end()) {
      changed = it->second;
    } else if (renumbering.by != 0 && entry.type == raftlog::EntryType::kNormal) {
      changed = ShiftRevisions(entry.data, renumbering).value_or(std::nullopt);
    }
    if (!changed && entries.empty()) continue;
    if (changed) entry.data = *std::move(changed);
    entries.push_back(std::move(entry));
  }
  return entries;
}

Result<raftlog::AppendPlan> HoldBack(const FileView& data, const Findings& findings,
                                     const Plan& plan) {
  const raftlog::Log& log = *findings.log;
  const std::uint64_t applied = findings.ConsistentIndex();
  const bool holds_commit = plan.database.revision_after > plan.database.revision_before &&
                            findings.tail.may_write > 0 && findings.CommitIndex() > applied;
  ASSIGN_OR_RETURN(const auto entries, EntriesToRewrite(data, log, plan.wal.replaced_entries, {},
                                                        applied, log.last_index()));
  if (!holds_commit && entries.empty()) return raftlog::AppendPlan();
  raftlog::HardState state = log.hard_state.value_or(raftlog::HardState{});
  if (holds_commit) state.commit = applied;
  raftlog::AppendOptions how;
  if (!entries.empty()) how.keep_through = entries.front().index - 1;
  return raftlog::PlanAppend(log, entries, state, how);
}

void AssignTermAndIndexes(const raftlog::Log& log, const Plan& plan, WalContinuation& wal) {
  const bool drops = wal.keep_through < log.last_index();
  // Only an entry can override the dropped ones.
  if (drops && wal.entries.empty()) wal.entries.emplace_back();

  raftlog::HardState& state = wal.hard_state;
  state = log.hard_state.value_or(raftlog::HardState{});
  state.term = std::max(state.term, log.last_term());
  if (drops || plan.wal.bumps_term) {
    // Raft requires that an index and a term never name two different entries.
    state.term =
        plan.wal.bumps_term ? BumpedTerm(state.term, plan.database.revision_after) : state.term + 1;
    state.vote = 0;
  }
  state.commit = wal.keep_through;
  for (raftlog::Entry& entry : wal.entries) {
    entry.term = state.term;
    entry.index = ++state.commit;
  }
}

}  // namespace

Result<WalContinuation> ContinueWal(const FileView& data, const Findings& findings,
                                    std::uint64_t through, std::vector<raftlog::Entry> appended,
                                    Plan& plan) {
  const raftlog::Log& log = *findings.log;
  WalContinuation wal;
  ASSIGN_OR_RETURN(wal.hold_back, HoldBack(data, findings, plan));
  ASSIGN_OR_RETURN(const auto held, edit::MakeOverlay(data, wal.hold_back.edits));
  if (!wal.hold_back.edits.empty()) {
    ASSIGN_OR_RETURN(wal.held_log, raftlog::ReadLog(*held, kLogDirectory, {.earlier = &log}));
  }
  ASSIGN_OR_RETURN(wal.entries,
                   EntriesToRewrite(*held, wal.held_log ? *wal.held_log : log, {},
                                    plan.wal.renumbering, findings.ConsistentIndex(), through));
  const std::size_t rewritten = wal.entries.size();
  if (rewritten > 0) plan.wal.rewritten_from = wal.entries.front().index;
  wal.keep_through = rewritten > 0 ? plan.wal.rewritten_from - 1 : through;
  std::ranges::move(appended, std::back_inserter(wal.entries));
  AssignTermAndIndexes(log, plan, wal);
  plan.wal.appended_entries = wal.entries.size() - rewritten;
  return wal;
}

Result<edit::EditList> CommitWal(const Findings& findings, const WalContinuation& wal,
                                 std::optional<raftlog::SnapshotMark> mark, Plan& plan) {
  raftlog::AppendOptions how;
  how.keep_through = wal.keep_through;
  how.mark = std::move(mark);
  ASSIGN_OR_RETURN(auto append, raftlog::PlanAppend(wal.held_log ? *wal.held_log : *findings.log,
                                                    wal.entries, wal.hard_state, how));
  plan.wal.cut_bytes = wal.hold_back.cut_bytes + append.cut_bytes;
  plan.wal.commit_after = wal.hard_state.commit;
  return std::move(append.edits);
}

}  // namespace rescue::etcd
