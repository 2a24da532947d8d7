#include "rescue/etcd/reconstruct/wal_fill.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/reconstruct/window_fill.h"

namespace rescue::etcd {
namespace {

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
