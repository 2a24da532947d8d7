// Replays the segments between the anchors of a window.
#include "rescue/etcd/reconstruct/window_fill.h"

namespace rescue::etcd {

Status WindowFill::Fill(bool is_newest) {
  RETURN_IF_ERROR(ListWrites());
  RETURN_IF_ERROR(ReadHistory());
  if (StartsNewCluster()) {
    position_ = WalPosition{0, 0, RunEndAt(1), 1};
  } else if (is_newest && (!OldestAnchor() || OldestAnchor()->index > committed_index())) {
    StartAtLastCommit();
  }
  if (position_) timeline_.AddState(position_->index, position_->revision);
  for (std::size_t i = 0; i < writes_.size(); ++i) {
    if (writes_[i].anchor == 0) continue;
    if (is_newest && writes_[i].anchor > highest() && writes_[i].index() > LastWantedEntry()) break;
    if (position_ && (ExplainSegment(i) || DropFalseAnchor(i))) continue;
    if (is_newest && position_ && HasHolesUpTo(writes_[i].anchor) && CanLeaveRestToEtcd()) {
      leaves_rest_to_etcd_ = true;
      return {};
    }
    SkipToAnchor(i);
  }
  return {};
}

std::span<const PendingWrite> WindowFill::WritesBetween(std::size_t first, std::size_t end) const {
  return std::span(writes_).subspan(first, end - first);
}

std::span<const PendingWrite> WindowFill::WritesUpTo(std::uint64_t index) const {
  const auto rest = std::span(writes_).subspan(position_->next);
  return {rest.begin(), std::ranges::upper_bound(rest, index, {}, &PendingWrite::index)};
}

// Returns true if the writes up to the anchor `last` take exactly the revisions up to it.
bool WindowFill::ExplainSegment(std::size_t last) {
  if (writes_[last].index() > position_->run_end) return false;
  const auto writes = WritesBetween(position_->next, last + 1);
  for (const Presume presume : {Presume::kWritten, Presume::kNotWritten}) {
    const ReplayedSegment segment = ReplayNext(writes, presume);
    if (segment.count < writes.size() || segment.is_ambiguous) continue;
    Accept(segment);
    return true;
  }
  return false;
}

// An anchor that no value proves rests on a client's guard. Returns true if it is dropped, because
// the writes up to it can be explained without it.
bool WindowFill::DropFalseAnchor(std::size_t last) {
  PendingWrite& write = writes_[last];
  const RevisionRecords* const held = evidence().Find(write.anchor);
  if (!FindGuard(write.request()) || (held != nullptr && held->is_anchor) ||
      write.index() > position_->run_end)
    return false;
  const std::uint64_t anchor = std::exchange(write.anchor, 0);
  const auto writes = WritesBetween(position_->next, last + 1);
  const ReplayedSegment segment = ReplayNext(writes, Presume::kNothing);
  if (segment.count == writes.size()) {
    Accept(segment);
  } else {
    write.anchor = anchor;
  }
  return write.anchor == 0;
}

// Explains what is certain on both sides of the unexplained writes before the anchor `last`.
void WindowFill::SkipToAnchor(std::size_t last) {
  const PendingWrite& anchor = writes_[last];
  if (position_) {
    const auto writes = WritesUpTo(std::min(position_->run_end, anchor.index() - 1));
    const auto segment = ReplayNext(writes, Presume::kNothing);
    if (segment.revision < anchor.anchor) Accept(segment);
  }
  const WalPosition before = position_.value_or(WalPosition{.revision = 1});
  fill_.holes.Add(std::max(before.revision, highest()) + 1, anchor.anchor);
  const std::size_t first = ExplainBackwards(before, last);
  if (before.next == 0 && first == last && LacksPutBefore(last)) is_misaligned_ = true;
  if (is_misaligned_ || fill_.holes.ContainsAny(before.revision + 1, anchor.anchor)) {
    NoteUnexplained(WritesBetween(before.next, first), anchor.anchor);
  }
  if (first > last && !anchor.is_matched && fill_.holes.Contains(anchor.anchor)) {
    NoteUnexplained(WritesBetween(last, last + 1), anchor.anchor);
  }
  position_ = WalPosition{last + 1, anchor.index(), anchor.run_end, anchor.anchor};
}

// Returns true if the request before the anchor had to write, but its revision has another
// record. Then the anchor may only repeat an older write, whose own entry is no longer in the
// WAL.
bool WindowFill::LacksPutBefore(std::size_t anchor) const {
  if (anchor == 0) return false;
  const PendingWrite& put = writes_[anchor - 1];
  const std::uint64_t revision = writes_[anchor].anchor - 1;
  const RevisionRecords* const held = evidence().Find(revision);
  return put.run_end == writes_[anchor].run_end && !put.is_matched && put.is_admitted.is_yes() &&
         IsUnconditionalPut(put.request()) && held != nullptr && !held->is_bump() &&
         !NamesKeyOf(put.request(), *held);
}

// Tries the writes from the start of the anchor's run, or else the anchor alone. Returns the
// first write that is explained.
std::size_t WindowFill::ExplainBackwards(const WalPosition& before, std::size_t last) {
  const PendingWrite& anchor = writes_[last];
  std::size_t run_start = last;
  while (run_start > before.next && writes_[run_start - 1].run_end == anchor.run_end) --run_start;
  const bool follows_gap = !position_ || before.run_end != anchor.run_end;
  // Such an anchor only repeats an older write.
  if (follows_gap && anchor.anchor <= before.revision) is_misaligned_ = true;
  for (const std::size_t first : {follows_gap ? run_start : last, last}) {
    const auto writes = WritesBetween(first, last + 1);
    // Their number of revisions is known only after a first replay.
    const std::uint64_t lowest =
        std::max(before.revision, anchor.anchor - std::min(anchor.anchor, writes.size()));
    const std::uint64_t count =
        ReplaySegment(evidence(), writes.first(writes.size() - 1), lowest, Presume::kWritten)
            .writes.size() +
        1;
    if (count >= anchor.anchor || count > anchor.anchor - before.revision) continue;
    const auto segment =
        ReplaySegment(evidence(), writes, anchor.anchor - count, Presume::kNothing);
    if (segment.count < writes.size()) continue;
    position_ = WalPosition{.next = first};
    Accept(segment);
    return first;
  }
  return last + 1;
}

void WindowFill::StartAtLastCommit() {
  const std::uint64_t index = committed_index();
  if (!CommittedRevision() || !sources_.log.CanReplayAfter(index)) return;
  const auto next = std::ranges::upper_bound(writes_, index, {}, &PendingWrite::index);
  position_ = WalPosition{static_cast<std::size_t>(next - writes_.begin()), index, RunEndAt(index),
                          *sources_.commit.last_revision};
}

}  // namespace rescue::etcd
