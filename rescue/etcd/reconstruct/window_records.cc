// Turns explained writes into records, and unexplained ones into doubts.
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/corrupt_records.h"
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
    const KeyRequest& request = write.write->request();
    if (!NamesKeyOf(request, *held) && !IsWrittenElsewhere(*held)) {
      ++fill_.conflicts;
      fill_.has_corrupt_name = HasCorruptName(request, *held);
    }
  }
  bool lacks_value = false;
  for (std::size_t at = 0; at < write.records.size(); ++at) {
    WrittenRecord record = write.records[at];
    const bool was_removed =
        is_on_pages[at] ? history_->At(record.key, write.revision).is_compacted
                        : held == nullptr && write.revision <= sources_.pages.compacted() &&
                              !sources_.coverage.holes.Contains(write.revision);
    history_->Add(record.key, {write.revision, record.state, record.is_exact, was_removed});
    if (is_on_pages[at]) continue;
    if (!record.deletes() && !record.value) record.value = FindKeptValue(record);
    if (!record.deletes() && !record.value) {
      lacks_value = lacks_value || write.revision > sources_.pages.compacted();
      fill_.doubts.push_back({record.key, write.revision, Harm::kLost});
      continue;
    }
    SupplyRecord({write.revision, subs[at]}, record, record.is_exact && !write.is_presumed);
  }
  fill_.explained.Add(write.revision, write.revision);
  fill_.verified.Add(write.revision, write.revision);
  if (write.write->is_final && !write.is_presumed) fill_.alive.Add(write.revision, write.revision);
  // etcd's replay of later requests may depend on that key.
  if (!lacks_value) fill_.holes.Remove(write.revision, write.revision);
}

// A request can keep a key's value, which an earlier one may have put.
std::optional<ByteView> WindowFill::FindKeptValue(const WrittenRecord& record) const {
  std::optional<ByteView> value;
  for (const WalRequest& it : window_) {
    ForEachWrite(it.request, [&](const Operation& write) {
      if (write.key == record.key && DigestOf(write.value) == record.state.value)
        value = write.value;
    });
    if (value) break;
  }
  return value;
}

// This needs no replay, so it also works where the outcome of nearby requests is unknown.
Status WindowFill::CorrectRecords() {
  const auto read_value = [&](const Revision& revision) -> Result<std::optional<Bytes>> {
    std::optional<std::pair<LeafInFile, std::uint32_t>> place;
    RETURN_IF_ERROR(
        sources_.pages.ForEach(revision.main, revision.main, [&](const MergedRecord& it) {
          // Beside an intact tree, etcd may have overwritten a part of any free page.
          const bool matters = it.is_linked || !it.source.file->is_tree_trusted;
          if (it.record.revision == revision && matters) place = {it.source, it.position};
        }));
    if (!place) return std::nullopt;
    ASSIGN_OR_RETURN(const LeafContent leaf, place->first.Read());
    return ToBytes(leaf.records[place->second].record.value);
  };
  ASSIGN_OR_RETURN(const auto corrupt,
                   FindCorruptRecords(readable_, window_, revisions_, read_value));
  for (const auto& [revision, key, value] : corrupt) {
    const auto& held = FindRevision(revisions_, revision.main)->records;
    const KeyState& state = std::ranges::find(held, revision, &HeldRecord::revision)->state;
    SupplyRecord(revision, {std::string(key), state, value}, /*is_exact=*/true);
  }
  return {};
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
