// Turns explained writes into records, and unexplained ones into doubts.
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/reconstruct/window_fill.h"

namespace rescue::etcd {
namespace {

// Returns the sub-revision of each record. The replay misses the deletion of a key that a
// compaction has removed altogether, so the records that are `held` show where the later ones
// belong.
std::vector<std::uint64_t> PlaceRecords(const ReplayedWrite& write,
                                        std::span<const HeldRecord> held) {
  std::map<std::string_view, std::uint64_t> on_pages;
  for (const HeldRecord& record : held) on_pages[record.key] = record.revision.sub;
  std::vector<std::uint64_t> subs;
  subs.reserve(write.records.size());
  for (const WrittenRecord& record : write.records) {
    const auto found = on_pages.find(record.key);
    const std::uint64_t next = subs.empty() ? 0 : subs.back() + 1;
    subs.push_back(found == on_pages.end() ? next : std::max(next, found->second));
  }
  return subs;
}

}  // namespace

void WindowFill::NoteLostRevisions() {
  for (const PendingWrite& write : writes_) {
    const auto guard = FindGuard(write.request());
    if (guard && fill_.holes.Contains(guard->revision)) {
      fill_.doubts.push_back({std::string(guard->key), guard->revision, Harm::kLost});
    }
  }
}

void WindowFill::NoteUnexplained(std::span<const PendingWrite> writes, std::uint64_t before) {
  for (const PendingWrite& write : writes) {
    if (write.is_matched || write.is_admitted.is_no() || !CanSucceed(write.request())) continue;
    ForEachWrite(write.request(), [&](const Operation& it) {
      if (it.range_end.empty()) fill_.doubts.push_back({std::string(it.key), before});
    });
  }
}

// Replays from the current position. An earlier rescue has reported the reuse that came before it.
ReplayedSegment WindowFill::ReplayNext(std::span<const PendingWrite> writes, Presume presume) {
  ReplayedSegment segment = ReplaySegment(evidence(), writes, position_->revision, presume);
  if (segment.taken != nullptr && segment.taken->writer &&
      window_[*segment.taken->writer].entry.index > writes.front().index() &&
      writes.front().index() > LastEntryBeforeRescue(sources_.log)) {
    fill_.has_reused_revisions = true;
  }
  return segment;
}

// Takes over the writes of a segment that begins at the current position.
void WindowFill::Accept(const ReplayedSegment& segment) {
  for (const ReplayedWrite& write : segment.writes) {
    if (!write.is_open) Supply(write);
    if (!write.is_presumed) timeline_.AddWrite(write.write->index(), write.revision);
  }
  if (segment.count == 0) return;
  const PendingWrite& last = writes_[position_->next + segment.count - 1];
  position_ = {position_->next + segment.count, last.index(), last.run_end, segment.revision};
}

void WindowFill::Supply(const ReplayedWrite& write) {
  std::vector<bool> is_on_pages(write.records.size());
  const RevisionRecords* const held = evidence().Find(write.revision);
  const bool is_compacted = held != nullptr && write.revision <= sources_.pages.compacted();
  const auto subs =
      PlaceRecords(write, is_compacted ? held->records : std::span<const HeldRecord>());
  if (held != nullptr) {
    for (const HeldRecord& record : held->records) {
      const auto at = static_cast<std::size_t>(std::ranges::lower_bound(subs, record.revision.sub) -
                                               subs.begin());
      if (at < subs.size() && subs[at] == record.revision.sub &&
          write.records[at].key == record.key &&
          write.records[at].state.value == record.state.value &&
          write.records[at].state.lease == record.state.lease) {
        is_on_pages[at] = true;
        continue;
      }
      fill_.records[record.revision] = {};
      history_->Remove(record.key, write.revision);
    }
    if (!NamesKeyOf(write.write->request(), *held) && !IsWrittenElsewhere(*held)) ++fill_.conflicts;
  }
  for (std::size_t at = 0; at < write.records.size(); ++at) {
    const WrittenRecord& record = write.records[at];
    history_->Add(record.key, {write.revision, record.state, record.is_exact});
    if (is_on_pages[at]) continue;
    if (!record.deletes() && !record.value) {
      fill_.doubts.push_back({record.key, write.revision, Harm::kLost});
      continue;
    }
    SupplyRecord({write.revision, subs[at]}, record, record.is_exact && !write.is_presumed);
  }
  fill_.explained.Add(write.revision, write.revision);
  fill_.verified.Add(write.revision, write.revision);
  fill_.holes.Remove(write.revision, write.revision);
}

void WindowFill::SupplyRecord(const Revision& revision, const WrittenRecord& written,
                              bool is_exact) {
  const KeyRecord record = RecordOf(revision, written);
  fill_.records[revision] = {EncodeRecordKey(record), EncodeRecordValue(record), is_exact};
}

// If etcd has started from a stale tree, it has applied requests under wrong revisions.
bool WindowFill::IsWrittenElsewhere(const RevisionRecords& revision) {
  constexpr std::uint64_t kMaxSearches = 10'000;
  if (revision.writer) return true;
  return ++searches_ <= kMaxSearches && std::ranges::any_of(writes_, [&](const PendingWrite& it) {
    return NamedWrites(it.request()).MayLeaveAll(revision.records);
  });
}

}  // namespace rescue::etcd
