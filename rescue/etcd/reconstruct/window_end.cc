// Chooses the WAL entry and the revision at which the result ends.
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/reconstruct/window_fill.h"

namespace rescue::etcd {

void WindowFill::Finish() {
  if (position_ && !leaves_rest_to_etcd_) ExplainTail();
  if (position_ && (position_->revision >= highest() || CanLeaveRestToEtcd())) {
    EndAtPosition();
  } else {
    EndAtNewestRecord();
  }
  fill_.has_unknown_end = fill_.has_unknown_end || is_misaligned_;
  for (const auto& [index, revision, is_admitted] : compactions_) {
    fill_.compactions.push_back(
        {index, revision, JudgeCompaction(revision, timeline_.At(index), is_admitted)});
  }
}

// The result should reach the last commit, and the snapshot from which etcd starts.
std::uint64_t WindowFill::PreferredIndex() const {
  const raftlog::SnapshotMark* const snapshot = sources_.log.newest_mark();
  return std::max(committed_index(), snapshot != nullptr ? snapshot->index : 0);
}

std::uint64_t WindowFill::LastWantedEntry() const {
  const raftlog::Log& log = sources_.log;
  if (position_ && position_->index > log.last_index() && !HasHolesUpTo(position_->revision)) {
    return position_->run_end;
  }
  if (position_ && !HasHolesUpTo(position_->revision)) return PreferredIndex();
  if (log.end.kind == raftlog::LogEndKind::kDamaged) return kNoEntryLimit;
  return std::max(PreferredIndex(), log.hard_state ? log.hard_state->commit : 0);
}

// Returns true if etcd's replay from the current position writes every later revision again.
bool WindowFill::CanLeaveRestToEtcd() const {
  const raftlog::Log& log = sources_.log;
  if (log.end.kind == raftlog::LogEndKind::kDamaged || committed_index() > log.last_index() ||
      !log.CanReplayAfter(position_->index) || position_->index < LastEntryBeforeRescue(log) ||
      position_->revision < sources_.pages.compacted() || HasHolesUpTo(position_->revision)) {
    return false;
  }
  std::uint64_t reachable = position_->revision;
  for (const PendingWrite& write : std::span(writes_).subspan(position_->next)) {
    reachable = write.anchor != 0 ? write.anchor : reachable + 1;
  }
  return reachable >= highest();
}

// Returns the revision of the last commit, unless the WAL shows that its last leaf is stale.
std::optional<std::uint64_t> WindowFill::CommittedRevision() const {
  for (const PendingWrite& write : writes_ | std::views::reverse) {
    if (write.index() > committed_index()) continue;
    if (write.is_matched) break;
    if (write.is_admitted.is_yes() && IsUnconditionalPut(write.request())) return std::nullopt;
  }
  return sources_.commit.last_revision;
}

// Returns true if the pages have revisions that the rest of the WAL cannot have written. A copy of
// a running member is like that if its WAL was read first.
bool WindowFill::IsWalOlderThanPages() const {
  const std::uint64_t reachable = position_->revision + (writes_.size() - position_->next);
  // A bump adds whole units. With more than half a unit left, the pages have fewer writes.
  const std::uint64_t beyond = (highest() - std::min(highest(), reachable)) % kRevisionUnit;
  return beyond > 0 && beyond <= kRevisionUnit / 2;
}

// No anchor follows that could prove a presumption. It is made only if etcd cannot decide instead.
void WindowFill::ExplainTail() {
  const bool must_presume = HasHolesUpTo(position_->revision) || IsWalOlderThanPages();
  const Presume presume = must_presume ? Presume::kGuardHeld : Presume::kNothing;
  const std::uint64_t wanted = LastWantedEntry();
  for (const PendingWrite& write : WritesUpTo(position_->run_end)) {
    if (write.index() > wanted && position_->revision >= highest()) return;
    const auto segment = ReplayNext({&write, 1}, presume);
    if (segment.count == 0) return;
    Accept(segment);
  }
}

void WindowFill::EndAtPosition() {
  const auto rest = WritesUpTo(position_->run_end);
  const std::uint64_t last = rest.empty() ? position_->run_end : rest.front().index() - 1;
  fill_.consistent_index = std::clamp(PreferredIndex(), position_->index, last);
  fill_.last_revision = position_->revision;
  fill_.holes.Remove(position_->revision + 1, kLargestRevision);
  for (const RevisionRecords& revision : revisions_) {
    if (revision.main <= position_->revision) break;
    const auto is_named = [&](const PendingWrite& it) {
      return NamesKeyOf(it.request(), revision);
    };
    if (IsWrittenElsewhere(revision) || std::ranges::any_of(rest, is_named)) continue;
    ++fill_.conflicts;
    fill_.doubts.push_back({revision.records.front().key, kLargestRevision});
  }
  if (committed_index() <= position_->run_end) return;
  // The last commit had applied entries that the WAL has lost.
  if (sources_.commit.last_revision == position_->revision) {
    fill_.consistent_index = committed_index();
  } else {
    fill_.has_unknown_end = true;
  }
}

// The pages have revisions that the WAL does not explain. etcd must not apply these again.
void WindowFill::EndAtNewestRecord() {
  const std::uint64_t last_index = sources_.log.last_index();
  const auto writer = revisions_.empty() ? std::nullopt : revisions_.front().writer;
  std::uint64_t index = committed_index();
  fill_.last_revision = highest();
  fill_.has_unknown_end = CommittedRevision() != highest();
  if (fill_.has_unknown_end && writer) {
    index = std::max(index, window_[*writer].entry.index);
  } else if (fill_.has_unknown_end && position_) {
    index = std::max({index, last_index + 1, position_->index + highest() - position_->revision});
  } else if (index == 0) {
    index = writes_.empty() ? last_index : writes_.front().index() - 1;
  }
  fill_.consistent_index = position_ ? std::max(index, position_->index) : index;
  if (position_ && IsWalOlderThanPages()) fill_.end_of_older_wal = position_->revision;
  if (!position_) position_ = WalPosition();
  if (fill_.has_unknown_end || fill_.holes.ContainsAny(position_->revision + 1, highest())) {
    NoteUnexplained(WritesUpTo(fill_.consistent_index), highest() + 1);
  }
}

}  // namespace rescue::etcd
