#include "rescue/etcd/compare/read_keys.h"

#include "rescue/common/base/activity.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"

namespace rescue::etcd {
namespace {

// A replay holds about 400 bytes for each key.
constexpr std::size_t kMaxReplayedKeys = 150'000;
// A running etcd commits every 100 ms, and a part has to be read between two commits.
constexpr std::size_t kBytesInPart = kMiB;
constexpr int kAttemptsForPart = 200;
constexpr int kAttemptsForDatabase = 3;

// Visits the requests after the entry `after`, whatever their outcome was.
Status ForEachLoggedRequest(const FileView& data, const Findings& findings, std::uint64_t after,
                            const std::function<void(const KeyRequest&)>& visit) {
  if (!findings.log) return {};
  raftlog::EntryReader reader(data, *findings.log);
  for (const raftlog::EntryRef& entry : findings.log->entries) {
    if (entry.index <= after) continue;
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
    if (request) visit(*request);
  }
  return {};
}

// The database's state of the keys that the end of the WAL refers to.
class StatesBeforeTail {
 public:
  void Want(const KeyRequest& request) {
    ForEachWrite(request, [&](const Operation& write) {
      if (!write.range_end.empty()) ranges_.emplace(write.key, write.range_end);
      states_.try_emplace(std::string(write.key));
    });
    for (const Condition& condition : request.operation.comparisons) {
      states_.try_emplace(std::string(condition.key));
    }
  }

  void Offer(const HeldRecord& record) {
    if (states_.empty()) return;
    const bool is_wanted =
        states_.contains(record.key) || std::ranges::any_of(ranges_, [&](const auto& range) {
          return IsInRange(range.first, range.second, record.key);
        });
    if (!is_wanted) return;
    auto& [revision, state] = states_[record.key];
    if (record.revision < revision) return;
    revision = record.revision;
    state = record.state;
  }

  std::optional<KeyState> Find(std::string_view key) const {
    const auto found = states_.find(std::string(key));
    return found == states_.end() ? std::nullopt : std::optional(found->second.second);
  }

  void ForEachInRange(const Operation& range,
                      const std::function<void(std::string_view)>& visit) const {
    for (const auto& entry : states_) {
      if (IsInRange(range.key, range.range_end, entry.first)) visit(entry.first);
    }
  }

 private:
  std::unordered_map<std::string, std::pair<Revision, KeyState>> states_;
  std::set<std::pair<std::string, std::string>> ranges_;
};

class MemberKeyReader {
 public:
  MemberKeyReader(const FileView& data, const Findings& findings)
      : data_(data), findings_(findings) {}

  // Returns null if the database has changed too much meanwhile.
  std::shared_ptr<KeyIndex> ReadDatabaseAndTail(const std::optional<HashOptions>& options,
                                                std::optional<KeySpaceHash>& hash) &&;
  // Returns null unless the WAL begins with the cluster's first entry.
  std::shared_ptr<KeyIndex> ReplayWal() &&;

 private:
  enum class Outcome { kMore, kDone, kCorrupt, kChanged };

  Result<bolt::Database> OpenDatabase();
  Outcome Sweep(const std::optional<HashOptions>& options);
  Outcome ReadInParts();
  std::optional<KeySpaceHash> FinishHash();
  Outcome ReadPart(const bolt::Database& database);
  Outcome ReadStablePart();
  void ReadAroundDamage();
  void Take(const HeldRecord& record);
  void Replay(WalStart start);
  std::shared_ptr<KeyIndex> Finish(bool is_corrupt);

  const FileView& data_;
  const Findings& findings_;
  std::unique_ptr<ReadableFile> file_;
  KeyIndexBuilder builder_;
  StatesBeforeTail before_;
  std::vector<HeldRecord> part_;  // Its elements are reused, so only `part_size_` are valid.
  std::size_t part_size_ = 0;
  Revision next_;
  std::optional<KeySpaceHasher> hasher_;
  std::optional<RevisionBounds> bounds_;  // when the first part was read
  std::uint64_t revision_ = 1;
  std::string gap_;
};

Result<bolt::Database> MemberKeyReader::OpenDatabase() {
  ASSIGN_OR_RETURN(file_, data_.Open(findings_.backend_path));
  return bolt::Database::Open(*file_);
}

void MemberKeyReader::Take(const HeldRecord& record) {
  builder_.Add(record.key, record.revision.main, record.state);
  before_.Offer(record);
}

MemberKeyReader::Outcome MemberKeyReader::Sweep(const std::optional<HashOptions>& options) {
  const auto database = OpenDatabase();
  if (!database || database->meta() != findings_.backend->meta) return Outcome::kMore;
  const auto bounds = ReadRevisionBounds(*database);
  const auto bucket = database->FindBucket(AsBytes(kKeyBucket));
  if (!bounds || bounds->latest > revision_ || !bucket || !*bucket) return Outcome::kMore;
  if (options) {
    if (auto hasher = KeySpaceHasher::For(*database, *options)) hasher_ = *std::move(hasher);
  }
  HeldRecord held;
  const OutlineRequest request{
      .last = revision_, .value_crc = true, .raw_crc = hasher_.has_value()};
  const bolt::Swept swept = SweepOutlines(**bucket, request, [&](const KeyOutline& record) {
    if (hasher_) hasher_->Add(record);
    held.revision = record.revision;
    held.key = AsText(record.key);
    held.state = StateOf(record);
    Take(held);
    next_ = {record.revision.main, record.revision.sub + 1};
    return true;
  });
  if (swept.records > 0) bounds_ = *bounds;
  return swept.is_finished ? Outcome::kDone : Outcome::kMore;
}

MemberKeyReader::Outcome MemberKeyReader::ReadInParts() {
  const bolt::Meta& meta = findings_.backend->meta;
  const std::uint64_t pages = findings_.check ? findings_.check->reachable : meta.high_water_mark;
  Activity activity("reading the keys", pages * meta.page_size);
  Outcome outcome = Outcome::kMore;
  for (; outcome == Outcome::kMore; activity.Advance(kBytesInPart)) outcome = ReadStablePart();
  return outcome;
}

std::optional<KeySpaceHash> MemberKeyReader::FinishHash() {
  const auto hasher = std::exchange(hasher_, std::nullopt);
  if (!hasher) return std::nullopt;
  const auto database = OpenDatabase();
  if (!database || database->meta() != findings_.backend->meta) return std::nullopt;
  const auto hash = hasher->Finish(*database);
  return hash ? std::optional(*hash) : std::nullopt;
}

MemberKeyReader::Outcome MemberKeyReader::ReadPart(const bolt::Database& database) {
  part_size_ = 0;
  const auto bucket = database.FindBucket(AsBytes(kKeyBucket));
  if (!bucket || !*bucket) return bucket ? Outcome::kDone : Outcome::kCorrupt;
  Outcome outcome = Outcome::kDone;
  std::size_t bytes = 0;
  const auto visit = [&](ByteView key, ByteView value, bool /*is_bucket*/) {
    const auto record = DecodeKeyRecord(key, value);
    if (!record) outcome = Outcome::kCorrupt;
    if (!record || record->revision.main > revision_) return false;
    if (part_size_ == part_.size()) part_.emplace_back();
    HeldRecord& held = part_[part_size_++];
    held.revision = record->revision;
    held.key = AsText(record->key);
    held.state = StateOf(*record);
    if (hasher_) hasher_->Add(OutlineOf(*record, {.raw_crc = true}));
    bytes += key.size() + value.size();
    if (bytes >= kBytesInPart) outcome = Outcome::kMore;
    return outcome != Outcome::kMore;
  };
  const auto from = EncodeRevision(next_);
  if (!(*bucket)->ForEach(visit, ByteView(from).first(kRevisionSize))) return Outcome::kCorrupt;
  // A corrupt branch may lead back to records that were read before.
  return part_size_ > 0 && part_[0].revision < next_ ? Outcome::kCorrupt : outcome;
}

// etcd overwrites no page of a tree before it has committed the next one. A compaction may remove a
// deletion whose put has been read already, so none may run between the first part and the last.
MemberKeyReader::Outcome MemberKeyReader::ReadStablePart() {
  for (int attempt = 0; attempt < kAttemptsForPart; ++attempt) {
    const auto database = OpenDatabase();
    if (!database) return Outcome::kCorrupt;
    const auto bounds = ReadRevisionBounds(*database);
    const Outcome outcome = bounds ? ReadPart(*database) : Outcome::kCorrupt;
    if (const auto now = OpenDatabase(); !now || now->meta() != database->meta()) {
      hasher_.reset();  // It would see this part twice.
      continue;
    }
    if (outcome == Outcome::kCorrupt) return outcome;
    const bool is_compacting =
        bounds_ && (bounds->compacted != bounds_->compacted ||
                    (bounds_->compaction_pending && database->meta() != findings_.backend->meta));
    if (is_compacting || bounds->compacted > revision_) break;
    if (!bounds_) bounds_ = *bounds;
    for (const HeldRecord& record : std::span(part_).first(part_size_)) {
      Take(record);
      next_ = {record.revision.main, record.revision.sub + 1};
    }
    return outcome;
  }
  return Outcome::kChanged;
}

// Only a walk from the newest record to the oldest skips corrupt pages.
void MemberKeyReader::ReadAroundDamage() {
  const auto database = OpenDatabase();
  const auto bucket = database ? database->FindBucket(AsBytes(kKeyBucket)) : Fail(database.error());
  if (!bucket || !*bucket) return;
  (void)(*bucket)->ForEachBack([&](ByteView key, ByteView value, bool /*is_bucket*/) {
    const auto record = DecodeKeyRecord(key, value);
    if (record && record->revision.main <= revision_) Take(HeldOf(*record));
    return true;
  });
}

// A write above the commit index on disk is included, because it may have been acknowledged.
void MemberKeyReader::Replay(WalStart start) {
  auto wal = WalInterpreter::Open(data_, *findings_.log, std::move(start));
  bool is_exact = true;
  const auto take = [&](const InterpretedEntry& entry) {
    is_exact = is_exact && entry.is_exact && !entry.is_open &&
               entry.index <= findings_.CommitIndex() &&
               std::ranges::all_of(entry.records, &WrittenRecord::is_exact);
    if (is_exact) revision_ = std::max(revision_, entry.revision);
    const std::uint64_t revision = is_exact ? revision_ : std::max(entry.revision, revision_ + 1);
    ForEachWrite(entry.request, [&](const Operation& write) {
      if (!entry.is_open || write.range_end.empty()) return;
      before_.ForEachInRange(write, [&](std::string_view key) {
        builder_.Add(key, revision, {}, /*is_presumed=*/true);
      });
    });
    for (const WrittenRecord& record : entry.records) {
      builder_.Add(record.key, revision, record.state, !is_exact);
    }
    if (wal->state().space().keys().size() <= kMaxReplayedKeys) return true;
    gap_ = "the WAL has too many keys to replay";
    return false;
  };
  const Status replayed = wal ? wal->ForEach(take) : Fail(wal.error());
  if (!replayed) gap_ = replayed.error().message;
}

std::shared_ptr<KeyIndex> MemberKeyReader::Finish(bool is_corrupt) {
  auto index = std::make_shared<KeyIndex>(
      std::move(builder_).Finish(revision_, bounds_ ? bounds_->compacted : 0));
  index->is_corrupt = index->is_corrupt || is_corrupt;
  if (!gap_.empty()) index->gap = std::move(gap_);
  return index;
}

std::shared_ptr<KeyIndex> MemberKeyReader::ReadDatabaseAndTail(
    const std::optional<HashOptions>& options, std::optional<KeySpaceHash>& hash) && {
  const Backend& backend = *findings_.backend;
  const std::uint64_t applied = backend.consistent_index;
  revision_ = std::max({backend.latest.main, backend.compacted, std::uint64_t{1}});
  const auto& log = findings_.log;
  const bool has_tail = log && (log->entries.empty() || log->entries.front().index <= applied + 1);
  if (!has_tail) gap_ = "the database is older than the WAL";
  const bool is_wal_corrupt = log && log->end.kind == raftlog::LogEndKind::kDamaged;
  if (!log || (is_wal_corrupt && !findings_.lacks_only_applied_entries)) {
    gap_ = "the WAL is missing or corrupt";
  }
  // Replay reports an entry that cannot be read.
  if (has_tail) {
    (void)ForEachLoggedRequest(data_, findings_, applied,
                               [&](const KeyRequest& it) { before_.Want(it); });
  }

  Outcome outcome = Sweep(options);
  if (outcome == Outcome::kMore) outcome = ReadInParts();
  if (outcome == Outcome::kDone) hash = FinishHash();
  if (outcome == Outcome::kChanged) return nullptr;
  if (outcome == Outcome::kCorrupt) ReadAroundDamage();
  if (!bounds_) bounds_ = RevisionBounds{.compacted = backend.compacted};

  if (has_tail) {
    StoredRules rules = RulesOf(backend);
    rules.index = applied;
    Replay({.after = applied,
            .revision = revision_,
            .keys = [&](std::string_view key) { return before_.Find(key); },
            .rules = rules});
  }
  const bool is_corrupt = outcome == Outcome::kCorrupt || !findings_.recovery.cause.empty();
  if (is_corrupt) gap_ = "the database is corrupt";
  return Finish(is_corrupt);
}

std::shared_ptr<KeyIndex> MemberKeyReader::ReplayWal() && {
  if (!findings_.log || findings_.log->Find(1) == nullptr || BeganWithARestore(*findings_.log) ||
      findings_.log->entries.size() != findings_.LastIndex()) {
    return nullptr;
  }
  Replay({});
  if (!gap_.empty()) return nullptr;
  gap_ = "the database is missing or corrupt, so only the WAL was read";
  // The WAL does not show the revision bump of a rescue.
  return Finish(/*is_corrupt=*/findings_.LedAloneFrom() != 0);
}

}  // namespace

std::shared_ptr<KeyIndex> ReadKeys(const FileView& data, const Findings& findings) {
  return ReadKeysAndHash(data, findings, std::nullopt).keys;
}

KeysAndHash ReadKeysAndHash(const FileView& data, const Findings& findings,
                            const std::optional<HashOptions>& hash) {
  const auto recovered = edit::MakeOverlay(data, findings.amends);
  if (!recovered) return {};
  const FileView& files = findings.amends.empty() ? data : **recovered;
  KeysAndHash read;
  std::shared_ptr<KeyIndex>& index = read.keys;
  for (int attempt = 0; findings.backend && !index && attempt < kAttemptsForDatabase; ++attempt) {
    index = MemberKeyReader(files, findings).ReadDatabaseAndTail(hash, read.hash);
  }
  const bool lacks_records =
      index ? index->is_corrupt && findings.amends.empty() : !findings.backend;
  auto replayed = lacks_records ? MemberKeyReader(files, findings).ReplayWal() : nullptr;
  if (replayed && (!index || replayed->revision >= index->revision)) index = std::move(replayed);
  return read;
}

void MarkUnloggedValues(const FileView& data, const Findings& findings, KeyIndex& index) {
  const auto mark_all = [&](bool is_unlogged) {
    for (std::vector<KeyVersion>& shard : index.shards) {
      for (KeyVersion& write : shard) write.is_unlogged = is_unlogged && write.is_live();
    }
  };
  mark_all(true);
  const Status read = ForEachLoggedRequest(data, findings, 0, [&](const KeyRequest& request) {
    ForEachWrite(request, [&](const Operation& put) {
      KeyVersion* const write = index.Find(HashOfKey(put.key));
      if (write == nullptr || put.kind != Operation::Kind::kPut) return;
      if (put.keeps_value || ChecksumOfValue(DigestOf(put.value)) == write->value) {
        write->is_unlogged = false;
      }
    });
  });
  if (!read) mark_all(false);
}

}  // namespace rescue::etcd
