#include "rescue/live/undelete/deleted_values.h"

#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/key_request.h"
#include "rescue/etcd/mvcc/stable_read.h"
#include "rescue/live/undelete/doubtful_writes.h"

namespace rescue::undelete {
namespace {

// Etcd removes the oldest segment of its log when it has begun a new one.
constexpr int kMostTries = 5;

bool HasAll(const KeyCopies& copies) {
  // Where nobody knows the revision, there is no better one.
  return std::ranges::all_of(copies, [](const auto& it) {
    return it.second.is_last || (it.second.wanted == 0 && it.second.found != 0);
  });
}

// Returns nullopt for a database that cannot be read.
Result<std::optional<etcd::Backend>> ReadBackendBeside(const FileView& data) {
  const auto read = [](const ReadableFile& file, const bolt::Database&) {
    auto backend = etcd::ReadBackend(file, etcd::kBackendPath);
    return backend ? std::optional(*std::move(backend)) : std::nullopt;
  };
  return etcd::ReadOneCommit<std::optional<etcd::Backend>>(data, etcd::kBackendPath, read);
}

}  // namespace

std::unique_ptr<FileView> ViewOfSnapshot(const ReadableFile& snapshot) {
  const std::shared_ptr<const ReadableFile> borrowed(&snapshot, [](const auto*) {});
  return std::make_unique<backup::BackendWithLog>(
      nullptr, [borrowed] { return std::make_unique<FilePrefix>(borrowed, borrowed->size()); });
}

Result<std::unique_ptr<LostValues>> LostValues::Find(const DataSource& source,
                                                     const WalFilter& filter) {
  std::unique_ptr<LostValues> found;
  Status status;
  const auto read = [&] {
    found.reset(new LostValues(source, filter));
    status = found->ReadWal();
    return status || (!IsNotFound(status.error()) && status.error().code != "log-changed");
  };
  etcd::RetryRead(read, kMostTries);
  RETURN_IF_ERROR(status);
  return found;
}

Status LostValues::ReadWal() {
  // What was written until now is in the WAL, or was removed with its oldest segment.
  ASSIGN_OR_RETURN(bounds_, etcd::ReadBoundsBeside(source_.data, etcd::kBackendPath));
  if (!source_.has_wal) return {};
  ASSIGN_OR_RETURN(const std::uint64_t applied, ReadAppliedIndex(source_.data, etcd::kBackendPath));
  ASSIGN_OR_RETURN(const auto backend, ReadBackendBeside(source_.data));
  ASSIGN_OR_RETURN(log_, raftlog::ReadLog(source_.data, "member/wal"));
  // A WAL that etcd appends to during the read also appears to have records after its end.
  is_wal_corrupt_ = log_.end.kind == raftlog::LogEndKind::kDamaged && log_.last_index() < applied;
  ASSIGN_OR_RETURN(reader_, PastValueReader::Open(source_.data, log_));
  ASSIGN_OR_RETURN(wal_, FindDeletions(source_.data, log_, filter_, backend));
  RETURN_IF_ERROR(SettleDoubts(source_.data, log_, backend, wal_.keys));
  for (const DeletedKey& key : wal_.keys) by_name_[key.key] = &key;
  return {};
}

const DeletedKey* LostValues::HistoryOf(std::string_view key) const {
  const auto found = by_name_.find(key);
  return found == by_name_.end() ? nullptr : found->second;
}

Coverage LostValues::coverage() const {
  return {.since = wal_.clock.At(0).time,
          .first_index = !source_.has_wal       ? 0
                         : log_.entries.empty() ? log_.last_index() + 1
                                                : log_.entries.front().index,
          .compacted = bounds_.compacted,
          .is_wal_corrupt = is_wal_corrupt_};
}

Status LostValues::Search(KeyCopies& copies) const {
  // The WAL has better information about the others.
  const WantsKey wants = [this](std::string_view key) {
    return filter_.wants(key) && HistoryOf(key) == nullptr;
  };
  // Some requests were refused.
  const std::uint64_t writes = wal_.writes - wal_.writes / 8;
  LogReach reach = {bounds_.latest - std::min(bounds_.latest, writes), bounds_.latest};
  // Ranges and expired leases delete keys without naming them, and corruption hides entries.
  if (!wal_.ranges.empty() || filter_.includes_leased_keys || is_wal_corrupt_)
    reach.first = reach.last;
  const FileView& data = source_.data;
  const Status read = FindInHistory(data, etcd::kBackendPath, reach, wants, copies);
  // With a corrupt database, the WAL and single pages are left.
  if (!read && (read.error().kind != ErrorKind::kDataDamaged || !source_.has_wal)) return read;
  if (!HasAll(copies)) {
    ASSIGN_OR_RETURN(const auto backend, data.Open(etcd::kBackendPath));
    RETURN_IF_ERROR(FindCopies(*backend, copies));
  }
  bool has_compared = false;  // the keys of the newest snapshot with those that exist now
  const auto search_snapshot = [&](const ReadableFile& snapshot) -> Status {
    RETURN_IF_ERROR(FindCopies(snapshot, copies));
    if (std::exchange(has_compared, true)) return {};
    return FindVanished(data, etcd::kBackendPath, snapshot, wants, copies);
  };
  const auto offer = [&](std::string_view key, std::uint64_t revision, ByteView value) {
    const auto copy = copies.find(key);
    if (copy != copies.end()) copy->second.Offer(revision, value);
  };
  return source_.visit_backups(
      {search_snapshot, offer, [&] { return has_compared && HasAll(copies); }});
}

// Each later request has added one revision at most.
std::uint64_t LostValues::LowestRevisionOf(const RangeDeletion& range) const {
  return bounds_.latest - std::min(bounds_.latest, wal_.writes - range.writes_before);
}

const RangeDeletion* LostValues::RangeThatDeleted(std::string_view key, const KeyCopy& copy) const {
  // The key is older than the WAL, so the first range that contains it deleted it.
  const auto range = std::ranges::find_if(
      wal_.ranges, [&](const RangeDeletion& it) { return etcd::IsInRange(it.from, it.end, key); });
  const bool fits =
      range != wal_.ranges.end() && copy.deleted != 0 && copy.deleted >= LowestRevisionOf(*range);
  return fits ? &*range : nullptr;
}

// A member that was restored from a snapshot also begins at index 1, but with keys: its WAL has a
// snapshot record before the first request.
bool LostValues::HasWholeHistory() const {
  const auto request = std::ranges::find_if(log_.entries, &raftlog::EntryRef::has_request);
  if (request == log_.entries.end() || log_.entries.front().index != 1) return false;
  return wal_.writes + 1 >= bounds_.latest &&
         std::ranges::none_of(log_.marks, [&](const raftlog::SnapshotMark& mark) {
           return mark.index > 0 && mark.index < request->index;
         });
}

bool LostValues::MayHideKeys(const RangeDeletion& range) const {
  return bounds_.compacted != 0 && LowestRevisionOf(range) <= bounds_.compacted &&
         !HasWholeHistory();
}

}  // namespace rescue::undelete
