#include "rescue/live/rejoin/lost_writes.h"

#include "rescue/common/base/side_by_side.h"
#include "rescue/live/rejoin/write_table.h"

namespace rescue::rejoin {
namespace {

// Above this size of the current keys and values, hashing is faster than fetching them.
constexpr std::uint64_t kBytesWorthHashing = 32 * kMiB;
// etcd counts all keys of a range for every page, so the key space is read in ranges of this size.
constexpr std::uint64_t kBytesInRange = 2 * kMiB;
constexpr std::uint64_t kBytesAroundKey = 64;
// Each of these takes a request.
constexpr std::size_t kMaxHistoryReads = 1000;

bool HasSameContent(const etcd::KeyState& a, const etcd::KeyState& b) {
  return (a.created == 0) == (b.created == 0) && (a.created == 0 || a.value == b.value);
}

bool IsSettled(const WriteSummary& write) { return write.fate >= WriteFate::kPresent; }

// The newest write of each local key.
struct LocalKeys {
  WriteTable table;
  std::set<std::string> range_starts = {std::string(1, '\0')};
  std::uint64_t bytes = 0;
  std::uint64_t revision = 0;  // up to which the local history is known
  Status read;
};

// Stops early once the keys have more than `max_bytes`.
LocalKeys ReadLocalKeys(const LocalHistory& local, std::uint64_t max_bytes) {
  LocalKeys keys;
  keys.read = local.for_each(WriteOrder::kAny, [&](const LocalWrite& write) {
    if (write.is_exact) keys.revision = std::max(keys.revision, write.revision);
    if (!keys.table.Add(write)) return true;
    keys.bytes += write.key.size() + etcd::LengthIn(write.state.value) + kBytesAroundKey;
    if (keys.bytes > keys.range_starts.size() * kBytesInRange) keys.range_starts.insert(write.key);
    return keys.bytes <= max_bytes;
  });
  return keys;
}

Result<bool> HasEqualHash(const LocalHistory& local, const ClusterKeys& cluster) {
  if (local.database_revision > cluster.revision) return false;
  ASSIGN_OR_RETURN(const auto any_key, cluster.read("/", local.database_revision));
  if (!any_key) return false;
  Result<etcd::KeySpaceHash> own;
  Result<KeyHash> theirs;
  SideBySide(2, [&](std::size_t side) {
    if (side == 0) own = local.hash(std::nullopt);
    if (side == 1) theirs = cluster.hash(local.database_revision);
  });
  if (!own || !theirs) return false;
  const auto compacted =
      static_cast<std::uint64_t>(std::max<std::int64_t>(theirs->compact_revision, 0));
  if (compacted != own->compact_revision) own = local.hash(compacted);
  return own && own->revision == local.database_revision && own->hash == theirs->hash;
}

Result<bool> HasAllByHash(const LocalHistory& local, const ClusterKeys& cluster) {
  if (local.after_database.size() > kMaxHistoryReads) return false;
  for (const LocalWrite& write : local.after_database) {
    ASSIGN_OR_RETURN(const auto then, cluster.read(write.key, write.revision));
    if (!then || !HasSameContent(*then, write.state)) return false;
  }
  return HasEqualHash(local, cluster);
}

class KeyComparison {
 public:
  KeyComparison(const LocalHistory& local, LocalKeys keys, const ClusterKeys& cluster,
                bool has_same_ids)
      : local_(local), keys_(std::move(keys)), cluster_(cluster), has_same_ids_(has_same_ids) {}

  Result<LostWrites> Run();

 private:
  enum class Verdict { kHarmless, kUnproven, kMaybeLost, kLost };

  Status CompareWithCurrentKeys();
  WriteFate CompareWithCurrent(const WriteSummary& own, const etcd::KeyState& now);
  Status CompareWithHistory();
  void LookUpInWal();
  void FindSharedHistory();
  Verdict Judge(const WriteSummary& write) const;
  void FindWhereHistoriesPart(LostWrites& lost) const;
  std::vector<LocalWrite> NewestWrites(std::size_t limit,
                                       const std::function<bool(const WriteSummary&)>& is_wanted);

  void NoteContradiction(std::uint64_t revision) {
    oldest_contradiction_ = std::min(oldest_contradiction_, revision);
    newest_contradiction_ = std::max(newest_contradiction_, revision);
  }
  // In a corrupt database, a value that the WAL does not confirm is no sign of another history.
  void NoteDifference(const WriteSummary& own) {
    if (!local_.is_corrupt || own.is_deletion || own.is_value_in_wal)
      NoteContradiction(own.revision);
  }
  bool has_all_local_writes() const { return keys_.read && !local_.is_corrupt; }
  bool has_diverged() const { return newest_contradiction_ > shared_through_; }

  const LocalHistory& local_;
  LocalKeys keys_;
  const ClusterKeys& cluster_;
  const bool has_same_ids_;
  // The revisions at which the cluster's history provably differs from the local one.
  std::uint64_t oldest_contradiction_ = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t newest_contradiction_ = 0;
  // The newest identical write, if most of the writes before it are identical too; otherwise 0.
  std::uint64_t shared_through_ = 0;
  bool is_mostly_identical_ = false;  // counting the writes after that one too
};

WriteFate KeyComparison::CompareWithCurrent(const WriteSummary& own, const etcd::KeyState& now) {
  if (own.is_deletion) {
    if (now.created >= own.revision) return WriteFate::kPresent;
    if (own.is_exact) NoteContradiction(own.revision);
    return own.is_exact ? WriteFate::kDenied : WriteFate::kMissing;
  }
  const bool is_same_key = static_cast<std::uint32_t>(now.created) == own.created;
  const auto version = static_cast<std::uint32_t>(now.version);
  const bool is_later = is_same_key && version > own.version;
  if (!own.is_exact) {
    if (now.value == own.value) return WriteFate::kPresent;
    return is_later ? WriteFate::kOverwritten : WriteFate::kMissing;
  }
  if (now.value == own.value && is_same_key && now.modified == own.revision &&
      version == own.version) {
    return WriteFate::kIdentical;
  }
  // A record that was recovered from the WAL may have another version than the original.
  if (local_.is_corrupt && now.value == own.value) return WriteFate::kPresent;
  const bool is_behind = now.modified <= own.revision || (is_same_key && !is_later);
  if (is_behind) {
    NoteDifference(own);
  } else if (has_all_local_writes()) {
    // In a shared history, each later version has a revision of its own after the local ones.
    const std::uint64_t first_change =
        is_same_key
            ? now.modified - std::min<std::uint64_t>(now.modified, version - own.version - 1)
            : now.created;
    if (first_change <= keys_.revision) NoteContradiction(first_change);
  }
  if (now.value == own.value) return WriteFate::kPresent;
  if (is_behind) return WriteFate::kDenied;
  return is_later ? WriteFate::kOverwritten : WriteFate::kMissing;
}

Status KeyComparison::CompareWithCurrentKeys() {
  const KeyVisitor compare = [&](std::string_view key, const etcd::KeyState& now) {
    if (WriteSummary* const own = keys_.table.Find(key)) {
      own->fate = CompareWithCurrent(*own, now);
    } else if (has_all_local_writes() && now.created <= keys_.revision) {
      NoteContradiction(now.created);
    }
  };
  for (auto start = keys_.range_starts.begin(); start != keys_.range_starts.end(); ++start) {
    const auto end = std::next(start);
    RETURN_IF_ERROR(
        cluster_.for_each(*start, end == keys_.range_starts.end() ? "" : *end, compare));
  }
  return {};
}

// The table has no keys, so the local data is read again for them.
std::vector<LocalWrite> KeyComparison::NewestWrites(
    std::size_t limit, const std::function<bool(const WriteSummary&)>& is_wanted) {
  std::size_t wanted = 0;
  for (WriteSummary& write : keys_.table.writes()) {
    write.is_wanted = is_wanted(write);
    if (write.is_wanted) ++wanted;
  }
  std::vector<LocalWrite> found;
  if (wanted == 0) return found;
  (void)local_.for_each(WriteOrder::kNewestFirst, [&](const LocalWrite& write) {
    WriteSummary* const summary = keys_.table.Find(write.key);
    if (summary != nullptr && summary->is_wanted && summary->revision == write.revision) {
      summary->is_wanted = false;
      found.push_back(write);
    }
    return found.size() < std::min(wanted, limit);
  });
  return found;
}

Status KeyComparison::CompareWithHistory() {
  const auto is_open = [](const WriteSummary& write) {
    return write.is_exact && !IsSettled(write);
  };
  for (WriteSummary& write : keys_.table.writes()) {
    if (!is_open(write) || write.revision <= cluster_.revision) continue;
    write.fate = WriteFate::kDenied;
    NoteContradiction(write.revision);
  }
  const auto is_readable = [&](const WriteSummary& write) {
    return is_open(write) && write.fate != WriteFate::kDenied;
  };
  for (const LocalWrite& write : NewestWrites(kMaxHistoryReads, is_readable)) {
    ASSIGN_OR_RETURN(const auto then, cluster_.read(write.key, write.revision));
    if (!then) break;
    const bool is_same = HasSameContent(*then, write.state);
    WriteSummary& own = *keys_.table.Find(write.key);
    own.fate = *then == write.state ? WriteFate::kIdentical
               : is_same            ? WriteFate::kPresent
                                    : WriteFate::kDenied;
    if (!is_same) NoteDifference(own);
  }
  return {};
}

// The WAL has checksums, so it shows whether a record that differs was written or is corrupt.
void KeyComparison::LookUpInWal() {
  if (!local_.for_each_logged_put) {
    for (WriteSummary& write : keys_.table.writes()) write.is_value_in_wal = true;
    return;
  }
  local_.for_each_logged_put([&](std::string_view key, std::optional<std::uint64_t> value) {
    WriteSummary* const write = keys_.table.Find(key);
    if (write == nullptr || write->is_deletion) return;
    write->is_key_in_wal = true;
    if (value.value_or(write->value) == write->value) write->is_value_in_wal = true;
  });
}

void KeyComparison::FindSharedHistory() {
  std::uint64_t identical = 0;
  std::uint64_t newest = 0;
  for (const WriteSummary& write : keys_.table.writes()) {
    if (write.fate != WriteFate::kIdentical) continue;
    ++identical;
    newest = std::max<std::uint64_t>(newest, write.revision);
  }
  std::uint64_t different = 0;
  std::uint64_t different_before = 0;
  for (const WriteSummary& write : keys_.table.writes()) {
    const bool is_different =
        write.fate == WriteFate::kDenied || (write.fate == WriteFate::kMissing && !write.has_lease);
    if (is_different) ++different;
    if (is_different && write.revision <= newest) ++different_before;
  }
  if (identical > 1 && identical > different_before) shared_through_ = newest;
  is_mostly_identical_ = identical > 1 && identical > different;
}

KeyComparison::Verdict KeyComparison::Judge(const WriteSummary& write) const {
  if (IsSettled(write)) return Verdict::kHarmless;
  const bool is_in_shared_part = write.revision <= shared_through_;
  if (write.fate == WriteFate::kOverwritten) {
    if (is_in_shared_part) return Verdict::kHarmless;
    if (has_diverged() && write.is_exact) return Verdict::kMaybeLost;
    return has_same_ids_ && !has_diverged() ? Verdict::kHarmless : Verdict::kUnproven;
  }
  if (write.fate == WriteFate::kDenied) {
    const bool is_corrupt =
        !write.is_value_in_wal && (is_in_shared_part || (has_same_ids_ && write.is_key_in_wal));
    return is_corrupt ? Verdict::kUnproven : Verdict::kLost;
  }
  // A key with a lease was meant to expire.
  if (write.has_lease) return Verdict::kHarmless;
  if (is_in_shared_part) {
    const bool is_doubtful = write.is_value_in_wal && oldest_contradiction_ <= shared_through_;
    return is_doubtful ? Verdict::kMaybeLost : Verdict::kUnproven;
  }
  // Without an exact revision, the write may never have been committed.
  const bool is_believable = is_mostly_identical_ || !write.is_exact;
  return has_same_ids_ && is_believable && !has_diverged() ? Verdict::kUnproven
                                                           : Verdict::kMaybeLost;
}

void KeyComparison::FindWhereHistoriesPart(LostWrites& lost) const {
  lost.shared_revision = shared_through_;
  for (const WriteSummary& write : keys_.table.writes()) {
    const Verdict verdict = Judge(write);
    const std::uint64_t revision = write.revision;
    if (verdict >= Verdict::kMaybeLost && revision <= shared_through_) lost.shared_revision = 0;
    if (verdict != Verdict::kLost || !write.is_exact || revision <= shared_through_) continue;
    if (lost.different_revision == 0 || revision < lost.different_revision) {
      lost.different_revision = revision;
    }
  }
}

Result<LostWrites> KeyComparison::Run() {
  LostWrites lost;
  lost.compared = keys_.table.writes().size();
  if (local_.is_corrupt) LookUpInWal();
  if (lost.compared > 0) {
    RETURN_IF_ERROR(CompareWithCurrentKeys());
    RETURN_IF_ERROR(CompareWithHistory());
  }
  if (newest_contradiction_ != 0 && !local_.is_corrupt) LookUpInWal();
  FindSharedHistory();
  for (const WriteSummary& write : keys_.table.writes()) {
    const Verdict verdict = Judge(write);
    if (verdict == Verdict::kUnproven) ++lost.unproven;
    if (verdict >= Verdict::kMaybeLost) ++lost.count;
    if (verdict == Verdict::kMaybeLost) lost.is_uncertain = true;
  }
  FindWhereHistoriesPart(lost);
  const auto is_lost = [&](const WriteSummary& each) { return Judge(each) >= Verdict::kMaybeLost; };
  for (LocalWrite& write : NewestWrites(kMaxListedKeys, is_lost)) {
    lost.keys.push_back(std::move(write.key));
  }
  if (local_.is_corrupt) lost.gap = "the database is corrupt";
  if (!keys_.read) lost.gap = keys_.read.error().message;
  return lost;
}

}  // namespace

Result<LostWrites> FindLostWrites(
    const LocalHistory& local, const ClusterKeys& cluster, bool has_same_ids,
    const std::function<std::optional<LocalHistory>()>& without_database) {
  constexpr std::uint64_t kAll = std::numeric_limits<std::uint64_t>::max();
  const bool can_hash = local.hash && cluster.hash && !local.is_corrupt;
  LocalKeys keys = ReadLocalKeys(local, can_hash ? kBytesWorthHashing : kAll);
  if (can_hash && keys.bytes > kBytesWorthHashing) {
    const bool is_readable = keys.read.has_value();
    keys = {};
    if (is_readable) {
      ASSIGN_OR_RETURN(const bool has_all, HasAllByHash(local, cluster));
      if (has_all)
        return LostWrites{.keys = {}, .gap = {}, .shared_revision = local.database_revision};
    }
    keys = ReadLocalKeys(local, kAll);
  }
  const Status read = keys.read;
  // A WAL that has lost its end does not replace a database that can be read.
  const bool lacks_database = !read && !read.error().code.starts_with("log-");
  std::optional<LocalHistory> replayed;
  if (lacks_database && without_database) replayed = without_database();
  if (replayed) keys = ReadLocalKeys(*replayed, kAll);
  KeyComparison comparison(replayed ? *replayed : local, std::move(keys), cluster, has_same_ids);
  ASSIGN_OR_RETURN(LostWrites lost, comparison.Run());
  if (replayed) lost.gap = read.error().message + ", so only the WAL was read";
  lost.gap_may_hide_loss = lacks_database && !has_same_ids;
  return lost;
}

}  // namespace rescue::rejoin
