#include "rescue/etcd/inspect/wal_fill.h"

#include "rescue/common/base/activity.h"
#include "rescue/common/base/proto.h"
#include "rescue/etcd/inspect/bump.h"
#include "rescue/etcd/inspect/older_wal.h"
#include "rescue/etcd/inspect/segment_replay.h"
#include "rescue/etcd/inspect/wal_continuity.h"
#include "rescue/etcd/mvcc/revision_timeline.h"

namespace rescue::etcd {
namespace {

// So much of the WAL is in memory at a time. Older parts are read only if revisions are missing.
constexpr WindowLimits kFillWindow{100'000, 80 * kMiB};
// The pages may be ahead of the WAL by so many records.
constexpr std::uint64_t kMaxRecordsAhead = 50'000;
constexpr std::uint64_t kNoEntryLimit = ~std::uint64_t{0};

// mvccpb.KeyValue, as etcd encodes it.
SuppliedRecord EncodeRecord(const Revision& revision, const WrittenRecord& record, bool is_exact) {
  std::string encoded;
  ProtoWriter writer(encoded);
  writer.add_bytes(1, record.key.data(), record.key.size());
  if (!record.deletes()) {
    writer.add_uint64(2, record.state.created);
    writer.add_uint64(3, record.state.modified);
    writer.add_uint64(4, record.state.version);
    if (!record.value->empty()) writer.add_bytes(5, ProtoView(*record.value));
    if (record.state.lease != 0) writer.add_uint64(6, record.state.lease);
  }
  const auto key = EncodeRevision(revision);
  return {ToBytes(ByteView(key).first(record.deletes() ? kTombstoneSize : kRevisionSize)),
          EncodedBytes(encoded), is_exact};
}

// Tracks which leases exist, from one request to the next.
class LeaseStates {
 public:
  LeaseStates(std::span<const WalRequest> window, const LastCommit& commit, bool knows_all)
      : knows_all_(knows_all) {
    if (knows_all) return;
    for (const std::uint64_t lease : commit.leases) exists_[lease] = Fact::Yes();
    for (const WalRequest& it : window) {
      if (it.request.kind == RequestKind::kLeaseGrant) exists_.erase(it.request.lease);
    }
  }

  void Describe(PendingWrite& write) const {
    const auto describe = [&](std::uint64_t lease) {
      if (lease == 0) return;
      const auto found = exists_.find(lease);
      const Fact exists = found != exists_.end() ? found->second : knows_all_ ? Fact::No() : Fact();
      if (exists.is_no()) write.expired_leases.push_back(lease);
      if (exists.is_unknown()) write.has_unknown_lease = true;
    };
    ForEachWrite(write.request(), [&](const Operation& it) { describe(it.lease); });
  }

  void Follow(const KeyRequest& request, Fact is_admitted) {
    const bool grants = GrantsLease(request);
    if ((!grants && request.kind != RequestKind::kLeaseRevoke) || is_admitted.is_no()) return;
    exists_[request.lease] = is_admitted.is_yes() ? Fact::Observed(grants) : Fact::Unknown();
  }

  // The entries in a gap may have granted or revoked any lease.
  void Forget() {
    exists_.clear();
    knows_all_ = false;
  }

 private:
  std::map<std::uint64_t, Fact> exists_;
  bool knows_all_;
};

// The state after some entry of the WAL.
struct WalPosition {
  std::size_t next = 0;  // the first of the pending writes that comes after it
  std::uint64_t index = 0;
  std::uint64_t run_end = 0;  // the last entry before the next gap in the WAL
  std::uint64_t revision = 0;
};

// Handles the requests of one window.
class WindowFill {
 public:
  WindowFill(const FillSources& sources, const raftlog::Log& readable,
             std::vector<WalRequest> window, WalFill& fill)
      : sources_(sources),
        readable_(readable),
        window_(std::move(window)),
        timeline_(window_),
        fill_(fill) {}

  // Matches the window with the revisions up to `highest`.
  Status AlignUpTo(std::uint64_t highest) {
    const std::uint64_t records = kFillWindow.changes + kMaxRecordsAhead;
    first_revision_ = sources_.pages.CountBack(highest, records);
    RETURN_IF_ERROR(sources_.pages.ForEach(first_revision_, highest, [&](const MergedRecord& it) {
      if (it.trust == Trust::kCorrupt) return;
      const std::uint64_t main = it.record.revision.main;
      if (revisions_.empty() || revisions_.back().main != main)
        revisions_.emplace_back().main = main;
      revisions_.back().records.push_back(
          {it.record.revision, std::string(AsText(it.record.key)), it.state()});
    }));
    std::ranges::reverse(revisions_);
    MatchRevisions(window_, revisions_);
    anchors_ = FindAnchors(window_, revisions_);
    for (const Anchor& anchor : anchors_) {
      timeline_.AddWrite(window_[anchor.position].entry.index, anchor.revision);
    }
    for (const RevisionRecords& revision : revisions_) {
      if (revision.writer) fill_.verified.Add(revision.main, revision.main);
      if (revision.is_anchor) ++fill_.agreements;
    }
    return {};
  }

  // Explains the segments between the anchors. `is_newest`: no window comes after this one.
  Status Fill(bool is_newest) {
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
      if (is_newest && writes_[i].anchor > highest() && writes_[i].index() > LastWantedEntry())
        break;
      if (position_ && ExplainSegment(i)) continue;
      if (is_newest && position_ && HasHolesUpTo(writes_[i].anchor) && CanLeaveRestToEtcd()) {
        leaves_rest_to_etcd_ = true;
        return {};
      }
      SkipToAnchor(i);
    }
    return {};
  }

  // Goes on after the last anchor, and sets the end of the result.
  void Finish() {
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

  // Supplies the last writes of keys whose exact revision or sub revision is unknown.
  void SupplyMissingWrites() {
    MissingWrites missing = FindMissingWrites(writes_, *history_, sources_.pages.compacted());
    for (const auto& [main, record] : missing.writes) {
      const RevisionRecords* const held = evidence().Find(main);
      Revision revision{main, 0};
      if (held != nullptr) revision.sub = held->records.back().revision.sub + 1;
      const auto after = fill_.records.lower_bound({main + 1, 0});
      if (after != fill_.records.begin() && std::prev(after)->first.main == main) {
        revision.sub = std::max(revision.sub, std::prev(after)->first.sub + 1);
      }
      fill_.records[revision] = EncodeRecord(revision, record, /*is_exact=*/false);
    }
    std::ranges::move(missing.doubts, std::back_inserter(fill_.doubts));
  }

  // The sender of a guarded write has seen the revision that it names.
  void NoteLostRevisions() {
    for (const PendingWrite& write : writes_) {
      const auto guard = FindGuard(write.request());
      if (guard && fill_.holes.Contains(guard->revision)) {
        fill_.doubts.push_back({std::string(guard->key), guard->revision, Harm::kLost});
      }
    }
  }

  std::optional<WalPosition> OldestAnchor() const {
    if (anchors_.empty()) return std::nullopt;
    const Anchor& anchor = anchors_.front();
    return WalPosition{.index = window_[anchor.position].entry.index, .revision = anchor.revision};
  }

  std::vector<WalRequest> TakeOtherRequests() {
    std::erase_if(window_, [](const WalRequest& it) {
      return it.request.MayWrite() && it.request.kind != RequestKind::kLeaseRevoke;
    });
    return std::move(window_);
  }

 private:
  std::uint64_t highest() const { return sources_.coverage.highest; }
  std::uint64_t committed_index() const { return sources_.commit.rules.index; }
  bool HasHolesUpTo(std::uint64_t revision) const { return fill_.holes.ContainsAny(0, revision); }

  ReplayEvidence evidence() const {
    return {*history_, revisions_, fill_.holes, fill_.explained, sources_.pages.compacted()};
  }

  bool StartsNewCluster() const {
    const auto first = std::ranges::find_if(readable_.entries, &raftlog::EntryRef::has_request);
    return sources_.log.Find(1) != nullptr && !BeganWithARestore(sources_.log) &&
           !window_.empty() && window_.back().entry.index == first->index;
  }

  std::uint64_t RunEndAt(std::uint64_t index) const {
    if (index <= sources_.log.last_index()) return sources_.log.last_index();
    const auto entries = sources_.entries_after_end;
    const auto first = std::ranges::lower_bound(entries, index, {}, &raftlog::EntryRef::index);
    for (auto entry = first; entry != entries.end() && entry->index == index; ++entry) ++index;
    return index - 1;
  }

  Status ListWrites() {
    if (window_.empty()) return {};
    ASSIGN_OR_RETURN(Admission admission,
                     Admission::After(sources_.data, readable_, window_.back().entry.index - 1,
                                      sources_.commit.rules));
    LeaseStates leases(window_, sources_.commit, StartsNewCluster());
    std::vector<PendingWrite> all(window_.size());
    for (const Anchor& anchor : anchors_) all[anchor.position].anchor = anchor.revision;
    for (const RevisionRecords& it : revisions_) {
      if (it.writer) all[*it.writer].is_matched = true;
    }
    std::uint64_t run_end = RunEndAt(window_.back().entry.index);
    for (std::size_t position = window_.size(); position-- > 0;) {
      PendingWrite& write = all[position];
      write.logged = &window_[position];
      if (write.index() > run_end) {
        run_end = RunEndAt(write.index());
        leases.Forget();
      }
      write.run_end = run_end;
      const KeyRequest& request = write.request();
      if (request.MayWrite() || GrantsLease(request)) write.is_admitted = admission.Admits(request);
      if (request.kind == RequestKind::kCompaction) {
        compactions_.push_back({write.index(), request.compaction, admission.Admits(request)});
      }
      leases.Describe(write);
      leases.Follow(request, write.is_admitted);
      admission.Follow(request);
      if (request.MayWrite()) writes_.push_back(std::move(write));
    }
    return {};
  }

  Status ReadHistory() {
    history_.emplace(window_);
    if (writes_.empty()) return {};
    const std::uint64_t last = revisions_.empty() ? first_revision_ : revisions_.front().main;
    return sources_.pages.ForEach(0, last, [&](const MergedRecord& it) {
      const std::string_view key = AsText(it.record.key);
      if (it.trust == Trust::kCorrupt || !history_->Follows(key, it.record.lease)) return;
      history_->Add(key, {it.record.revision.main, it.state(), true, it.is_compacted},
                    first_revision_);
    });
  }

  // The result should reach the last commit, and the snapshot from which etcd starts.
  std::uint64_t PreferredIndex() const {
    const raftlog::SnapshotMark* const snapshot = sources_.log.newest_mark();
    return std::max(committed_index(), snapshot != nullptr ? snapshot->index : 0);
  }

  std::uint64_t LastWantedEntry() const {
    const raftlog::Log& log = sources_.log;
    if (position_ && position_->index > log.last_index() && !HasHolesUpTo(position_->revision)) {
      return position_->run_end;
    }
    if (position_ && !HasHolesUpTo(position_->revision)) return PreferredIndex();
    if (log.end.kind == raftlog::LogEndKind::kDamaged) return kNoEntryLimit;
    return std::max(PreferredIndex(), log.hard_state ? log.hard_state->commit : 0);
  }

  // Returns true if etcd's replay from the current position writes every later revision again.
  bool CanLeaveRestToEtcd() const {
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

  std::span<const PendingWrite> WritesBetween(std::size_t first, std::size_t end) const {
    return std::span(writes_).subspan(first, end - first);
  }

  // Returns true if the writes up to the anchor `last` take exactly the revisions up to it.
  bool ExplainSegment(std::size_t last) {
    if (writes_[last].index() > position_->run_end) return false;
    const auto writes = WritesBetween(position_->next, last + 1);
    for (const Presume presume : {Presume::kWritten, Presume::kNotWritten}) {
      const ReplayedSegment segment =
          ReplaySegment(evidence(), writes, position_->revision, presume);
      if (segment.count < writes.size() || segment.is_ambiguous) continue;
      Accept(segment);
      return true;
    }
    return false;
  }

  // Explains what is certain on both sides of the unexplained writes before the anchor `last`.
  void SkipToAnchor(std::size_t last) {
    const PendingWrite& anchor = writes_[last];
    if (position_) {
      const auto writes = WritesUpTo(std::min(position_->run_end, anchor.index() - 1));
      const auto segment =
          ReplaySegment(evidence(), writes, position_->revision, Presume::kNothing);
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
  bool LacksPutBefore(std::size_t anchor) const {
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
  std::size_t ExplainBackwards(const WalPosition& before, std::size_t last) {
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

  std::span<const PendingWrite> WritesUpTo(std::uint64_t index) const {
    const auto rest = std::span(writes_).subspan(position_->next);
    return {rest.begin(), std::ranges::upper_bound(rest, index, {}, &PendingWrite::index)};
  }

  // Returns the revision of the last commit, unless the WAL shows that its last leaf is stale.
  std::optional<std::uint64_t> CommittedRevision() const {
    for (const PendingWrite& write : writes_ | std::views::reverse) {
      if (write.index() > committed_index()) continue;
      if (write.is_matched) break;
      if (write.is_admitted.is_yes() && IsUnconditionalPut(write.request())) return std::nullopt;
    }
    return sources_.commit.last_revision;
  }

  void StartAtLastCommit() {
    const std::uint64_t index = committed_index();
    if (!CommittedRevision() || !sources_.log.CanReplayAfter(index)) return;
    const auto next = std::ranges::upper_bound(writes_, index, {}, &PendingWrite::index);
    position_ = WalPosition{static_cast<std::size_t>(next - writes_.begin()), index,
                            RunEndAt(index), *sources_.commit.last_revision};
  }

  // Returns true if the pages have revisions that the rest of the WAL cannot have written. A copy of
  // a running member is like that if its WAL was read first.
  bool IsWalOlderThanPages() const {
    const std::uint64_t reachable = position_->revision + (writes_.size() - position_->next);
    // A bump adds whole units. With more than half a unit left, the pages have fewer writes.
    const std::uint64_t beyond = (highest() - std::min(highest(), reachable)) % kRevisionUnit;
    return beyond > 0 && beyond <= kRevisionUnit / 2;
  }

  // No anchor follows that could prove a presumption. It is made only if etcd cannot decide instead.
  void ExplainTail() {
    const bool must_presume = HasHolesUpTo(position_->revision) || IsWalOlderThanPages();
    const Presume presume = must_presume ? Presume::kGuardHeld : Presume::kNothing;
    const std::uint64_t wanted = LastWantedEntry();
    for (const PendingWrite& write : WritesUpTo(position_->run_end)) {
      if (write.index() > wanted && position_->revision >= highest()) return;
      const auto segment = ReplaySegment(evidence(), {&write, 1}, position_->revision, presume);
      if (segment.count == 0) return;
      Accept(segment);
    }
  }

  void EndAtPosition() {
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
  void EndAtNewestRecord() {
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

  void NoteUnexplained(std::span<const PendingWrite> writes, std::uint64_t before) {
    for (const PendingWrite& write : writes) {
      if (write.is_matched || write.is_admitted.is_no() || !CanSucceed(write.request())) continue;
      ForEachWrite(write.request(), [&](const Operation& it) {
        if (it.range_end.empty()) fill_.doubts.push_back({std::string(it.key), before});
      });
    }
  }

  // Takes over the writes of a segment that begins at the current position.
  void Accept(const ReplayedSegment& segment) {
    for (const ReplayedWrite& write : segment.writes) {
      if (!write.is_open) Supply(write);
      if (!write.is_presumed) timeline_.AddWrite(write.write->index(), write.revision);
    }
    if (segment.count == 0) return;
    const PendingWrite& last = writes_[position_->next + segment.count - 1];
    position_ = {position_->next + segment.count, last.index(), last.run_end, segment.revision};
  }

  void Supply(const ReplayedWrite& write) {
    std::vector<bool> is_on_pages(write.records.size());
    if (const RevisionRecords* const held = evidence().Find(write.revision)) {
      for (const HeldRecord& record : held->records) {
        const std::uint64_t sub = record.revision.sub;
        if (sub < write.records.size() && write.records[sub].key == record.key &&
            write.records[sub].state.value == record.state.value &&
            write.records[sub].state.lease == record.state.lease) {
          is_on_pages[sub] = true;
          continue;
        }
        fill_.records[record.revision] = {};
        history_->Remove(record.key, write.revision);
      }
      if (!NamesKeyOf(write.write->request(), *held) && !IsWrittenElsewhere(*held))
        ++fill_.conflicts;
    }
    for (std::size_t sub = 0; sub < write.records.size(); ++sub) {
      const WrittenRecord& record = write.records[sub];
      history_->Add(record.key, {write.revision, record.state, record.is_exact});
      if (is_on_pages[sub]) continue;
      if (!record.deletes() && !record.value) {
        fill_.doubts.push_back({record.key, write.revision, Harm::kLost});
        continue;
      }
      const Revision revision{write.revision, sub};
      fill_.records[revision] =
          EncodeRecord(revision, record, record.is_exact && !write.is_presumed);
    }
    fill_.explained.Add(write.revision, write.revision);
    fill_.verified.Add(write.revision, write.revision);
    fill_.holes.Remove(write.revision, write.revision);
  }

  // If etcd has started from a stale tree, it has applied requests under wrong revisions.
  bool IsWrittenElsewhere(const RevisionRecords& revision) {
    constexpr std::uint64_t kMaxSearches = 10'000;
    if (revision.writer) return true;
    return ++searches_ <= kMaxSearches && std::ranges::any_of(writes_, [&](const PendingWrite& it) {
      return NamedWrites(it.request()).MayLeaveAll(revision.records);
    });
  }

  const FillSources& sources_;
  const raftlog::Log& readable_;
  std::vector<WalRequest> window_;  // newest first
  RevisionTimeline timeline_;
  std::vector<WalCompaction> compactions_;  // judged only by the alarms
  std::vector<RevisionRecords> revisions_;  // newest first
  std::uint64_t first_revision_ = 0;        // that was read for `revisions_`
  std::vector<Anchor> anchors_;
  std::vector<PendingWrite> writes_;  // oldest first
  std::optional<KeyHistory> history_;
  std::optional<WalPosition> position_;
  bool leaves_rest_to_etcd_ = false;
  bool is_misaligned_ = false;
  std::uint64_t searches_ = 0;
  WalFill& fill_;
};

// Fills the revisions up to `highest`, from the newest window to the oldest that is needed. Returns
// the revision at which it has stopped. `sets_end`: no entries come after these.
Result<std::uint64_t> FillWindows(const FillSources& sources, std::uint64_t highest, bool sets_end,
                                  WalFill& fill) {
  raftlog::Log readable = sources.log;
  std::ranges::copy(sources.entries_after_end, std::back_inserter(readable.entries));
  // After an older WAL, a lost write may have replaced the last value of any key.
  const auto has_holes_after_wal = [&] {
    const std::uint64_t wal_end = fill.end_of_older_wal;
    return wal_end != 0 && fill.holes.ContainsAny(wal_end + 1, sources.pages.compacted());
  };
  const auto is_needed = [&](std::uint64_t first, std::uint64_t last) {
    return has_holes_after_wal() || fill.holes.ContainsAny(first, last) ||
           sources.coverage.suspect.ContainsAny(first, last);
  };
  const auto bytes_from = [&](std::uint64_t index) {
    std::uint64_t bytes = 0;
    for (const raftlog::EntryRef& it : readable.entries)
      bytes += it.index >= index ? it.data_size : 0;
    return bytes;
  };
  Activity activity("searching the WAL", bytes_from(0));
  WalPosition end{.index = kNoEntryLimit, .revision = highest};
  for (bool is_newest = sets_end; is_newest || is_needed(0, end.revision); is_newest = false) {
    ASSIGN_OR_RETURN(auto window, ReadWalWindow(sources.data, readable, end.index, kFillWindow));
    if (window.empty() && !is_newest) break;
    const std::uint64_t first_entry = window.empty() ? 1 : window.back().entry.index;
    WindowFill part(sources, readable, std::move(window), fill);
    RETURN_IF_ERROR(part.AlignUpTo(end.revision));
    const auto oldest = part.OldestAnchor();
    if (is_newest || is_needed(oldest ? oldest->revision - 1 : 0, end.revision)) {
      RETURN_IF_ERROR(part.Fill(is_newest));
      if (is_newest) part.Finish();
      if (has_holes_after_wal()) part.SupplyMissingWrites();
      part.NoteLostRevisions();
    }
    if (is_newest) {
      fill.other_requests = part.TakeOtherRequests();
      fill.first_entry_read = first_entry;
    }
    activity.Reach(bytes_from(first_entry));
    // The next window overlaps this one, so that every segment lies within one of them.
    end = oldest && oldest->index < end.index ? *oldest
                                              : WalPosition{0, first_entry - 1, 0, end.revision};
    const auto older = std::ranges::find_if(readable.entries, &raftlog::EntryRef::has_request);
    if (older == readable.entries.end() || older->index >= first_entry) break;
  }
  return end.revision;
}

// A member may have had another history before it received a snapshot, so the entries from that
// time are used only if nothing contradicts them.
Status FillFromBeforeGap(const FillSources& sources, std::uint64_t highest, WalFill& fill) {
  if (sources.log.entries_before_gap.empty()) return {};
  raftlog::Log log = sources.log;
  log.entries = std::exchange(log.entries_before_gap, {});
  log.hard_state = raftlog::HardState{.commit = log.entries.back().index};
  WalFill older;
  older.holes = fill.holes;
  RETURN_IF_ERROR(
      FillWindows({sources.data, log, {}, sources.pages, sources.coverage, sources.commit}, highest,
                  /*sets_end=*/false, older));
  const auto is_explained_twice = [&](const auto& range) {
    return fill.explained.ContainsAny(range.first, range.second);
  };
  if (older.conflicts > 0 || std::ranges::any_of(older.explained.ranges(), is_explained_twice)) {
    return {};
  }
  fill.records.merge(older.records);
  for (const auto& [first, last] : older.explained.ranges()) {
    fill.explained.Add(first, last);
    fill.verified.Add(first, last);
    fill.holes.Remove(first, last);
  }
  // None of these keys is proven lost, because an entry in the gap may have deleted it.
  for (const KeyDoubt& doubt : older.doubts) fill.doubts.push_back({doubt.key, doubt.revision});
  return {};
}

}  // namespace

Result<WalFill> FillFromWal(const FillSources& sources) {
  WalFill fill;
  fill.holes = sources.coverage.holes;
  ASSIGN_OR_RETURN(const std::uint64_t oldest,
                   FillWindows(sources, sources.coverage.highest, /*sets_end=*/true, fill));
  RETURN_IF_ERROR(FillFromBeforeGap(sources, oldest, fill));
  return fill;
}

WalFill FillWithoutWal(const Coverage& coverage, const LastCommit& commit) {
  WalFill fill;
  fill.holes = coverage.holes;
  fill.consistent_index = commit.rules.index;
  fill.last_revision = coverage.highest;
  fill.has_unknown_end = commit.last_revision != coverage.highest;
  return fill;
}

}  // namespace rescue::etcd
