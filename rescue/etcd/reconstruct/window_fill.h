// The work of wal_fill.h on one window of the WAL. Private to this library.
#pragma once

#include "rescue/etcd/mvcc/revision_timeline.h"
#include "rescue/etcd/reconstruct/segment_replay.h"
#include "rescue/etcd/reconstruct/wal_fill.h"

namespace rescue::etcd {

// So much of the WAL is in memory at a time. Older parts are read only if revisions are missing.
inline constexpr WindowLimits kFillWindow{100'000, 80 * kMiB};
// The pages may be ahead of the WAL by so many records.
inline constexpr std::uint64_t kMaxRecordsAhead = 50'000;
inline constexpr std::uint64_t kNoEntryLimit = ~std::uint64_t{0};

// The state after some entry of the WAL.
struct WalPosition {
  std::size_t next = 0;  // the first of the pending writes that comes after it
  std::uint64_t index = 0;
  std::uint64_t run_end = 0;  // the last entry before the next gap in the WAL
  std::uint64_t revision = 0;
};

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
  Status AlignUpTo(std::uint64_t highest);
  // Explains the segments between the anchors. `is_newest`: no window comes after this one.
  Status Fill(bool is_newest);
  // Goes on after the last anchor, and sets the end of the result.
  void Finish();
  // Supplies the last writes of keys whose revision or sub revision is unknown (older_wal.cc).
  void SupplyMissingWrites();
  // The sender of a guarded write has seen the revision that it names.
  void NoteLostRevisions();
  std::optional<WalPosition> OldestAnchor() const;
  std::vector<WalRequest> TakeOtherRequests();

 private:
  std::uint64_t highest() const { return sources_.coverage.highest; }
  std::uint64_t committed_index() const { return sources_.commit.rules.index; }
  bool HasHolesUpTo(std::uint64_t revision) const { return fill_.holes.ContainsAny(0, revision); }

  ReplayEvidence evidence() const {
    return {*history_, revisions_, fill_.holes, fill_.explained, sources_.pages.compacted()};
  }

  // window_reading.cc
  bool StartsNewCluster() const;
  std::uint64_t RunEndAt(std::uint64_t index) const;
  Status ListWrites();
  Status ReadHistory();

  // window_segments.cc
  std::span<const PendingWrite> WritesBetween(std::size_t first, std::size_t end) const;
  std::span<const PendingWrite> WritesUpTo(std::uint64_t index) const;
  bool ExplainSegment(std::size_t last);
  bool DropFalseAnchor(std::size_t last);
  void SkipToAnchor(std::size_t last);
  bool LacksPutBefore(std::size_t anchor) const;
  std::size_t ExplainBackwards(const WalPosition& before, std::size_t last);
  void StartAtLastCommit();

  // window_records.cc
  void NoteUnexplained(std::span<const PendingWrite> writes, std::uint64_t before);
  ReplayedSegment ReplayNext(std::span<const PendingWrite> writes, Presume presume);
  void Accept(const ReplayedSegment& segment);
  void Supply(const ReplayedWrite& write);
  void SupplyRecord(const Revision& revision, const WrittenRecord& written, bool is_exact);
  bool IsWrittenElsewhere(const RevisionRecords& revision);

  // window_end.cc
  std::uint64_t PreferredIndex() const;
  std::uint64_t LastWantedEntry() const;
  bool CanLeaveRestToEtcd() const;
  std::optional<std::uint64_t> CommittedRevision() const;
  bool IsWalOlderThanPages() const;
  void ExplainTail();
  void EndAtPosition();
  void EndAtNewestRecord();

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

}  // namespace rescue::etcd
