#include "rescue/etcd/compare/read_keys.h"

#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/compare/log_match.h"
#include "rescue/etcd/mvcc/online_sweep.h"
#include "rescue/etcd/mvcc/stable_read.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"
#include "rescue/etcd/reconstruct/key_history.h"

namespace rescue::etcd {
namespace {

// A replay holds about 400 bytes for each key.
constexpr std::size_t kMaxReplayedKeys = 150'000;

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

// The database's state of the keys on which the requests at the end of the WAL depend.
class StatesBeforeTail {
 public:
  void Want(const KeyRequest& request) {
    if (request.kind == RequestKind::kLeaseRevoke) revoked_.insert(request.lease);
    ForEachKeyRange(request.operation, [&](std::string_view key, std::string_view range_end) {
      hashes_.insert(HashOfKey(key));
      if (!range_end.empty()) ranges_.emplace(key, range_end);
    });
  }

  // Records may come in any order.
  void Offer(std::string_view key, Revision revision, const KeyState& state) {
    if (hashes_.empty() && revoked_.empty()) return;
    const auto has_key = [&](const auto& range) {
      return IsInRange(range.first, range.second, key);
    };
    if (revoked_.contains(state.lease)) hashes_.insert(HashOfKey(key));
    if (!hashes_.contains(HashOfKey(key)) && std::ranges::none_of(ranges_, has_key)) return;
    auto& newest = states_[std::string(key)];
    if (revision >= newest.first) newest = {revision, state};
  }

  void MoveInto(KeySpace& space) {
    for (auto it = states_.begin(); it != states_.end(); it = states_.erase(it)) {
      space.Take({}, {.records = {{it->first, it->second.second, std::nullopt}}});
    }
  }

 private:
  std::unordered_set<std::uint64_t> hashes_;
  std::unordered_set<std::uint64_t> revoked_;
  std::set<std::pair<std::string, std::string>> ranges_;
  std::unordered_map<std::string, std::pair<Revision, KeyState>> states_;
};

class MemberKeyReader {
 public:
  MemberKeyReader(const FileView& data, const Findings& findings, const KeyReading& reading)
      : data_(data), findings_(findings), reading_(reading) {}

  // The result has no keys if the database has changed too much meanwhile.
  KeysAndHash ReadDatabaseAndTail() &&;
  // The result has no keys unless the WAL begins with the cluster's first entry.
  KeysAndHash ReplayWal() &&;

 private:
  Result<bolt::Database> OpenDatabase();
  Status ReadRecords();
  void ReadAroundDamage();
  void Take(const KeyOutline& record);
  Status ReplayTail();
  Status Replay(KeySpace space, std::uint64_t after);
  void FollowLeasesAndUsers(const KeyRequest& request);
  KeysAndHash Finish(bool is_corrupt);

  const FileView& data_;
  const Findings& findings_;
  const KeyReading& reading_;
  std::unique_ptr<ReadableFile> file_;
  KeyIndexBuilder builder_;
  StatesBeforeTail before_;
  std::uint64_t revision_ = 1;
  std::uint64_t compacted_ = 0;
  AuthState auth_;
  std::string gap_;
  KeysAndHash result_;
};

Result<bolt::Database> MemberKeyReader::OpenDatabase() {
  ASSIGN_OR_RETURN(file_, data_.Open(findings_.backend_path));
  return bolt::Database::Open(*file_);
}

void MemberKeyReader::Take(const KeyOutline& record) {
  const KeyState state = StateOf(record);
  builder_.Add(AsText(record.key), record.revision.main, state);
  before_.Offer(AsText(record.key), record.revision, state);
}

Status MemberKeyReader::ReadRecords() {
  const std::string& path = findings_.backend_path;
  ASSIGN_OR_RETURN(const RevisionBounds before, ReadBoundsBeside(data_, path));
  compacted_ = before.compacted;
  std::optional<KeySpaceHasher> hasher;
  if (const auto database = OpenDatabase(); database && reading_.hash) {
    if (auto made = KeySpaceHasher::For(*database, *reading_.hash)) hasher = *std::move(made);
  }
  const OutlineRequest request{
      .first = reading_.after, .last = revision_, .value_crc = true, .raw_crc = hasher.has_value()};
  const auto take = [&](const KeyOutline& record) {
    if (hasher) hasher->Add(record);
    Take(record);
    return true;
  };
  RETURN_IF_ERROR(SweepBesideEtcd(data_, path, request, ForOutlines(request, take)));

  const auto database = OpenDatabase();
  if (database && database->meta() == findings_.backend->meta) {
    if (!hasher) return {};
    if (const auto hash = hasher->Finish(*database)) result_.hash = *hash;
    return {};
  }
  // A compaction may have removed a deletion whose put had been read already.
  ASSIGN_OR_RETURN(const RevisionBounds after, ReadBoundsBeside(data_, path));
  result_.is_outdated =
      before.compaction_pending || after.compacted != compacted_ || compacted_ > revision_;
  return {};
}

// Only a walk from the newest record to the oldest skips corrupt pages.
void MemberKeyReader::ReadAroundDamage() {
  const auto database = OpenDatabase();
  const auto bucket = database ? database->FindBucket(AsBytes(kKeyBucket)) : Fail(database.error());
  if (!bucket || !*bucket) return;
  (void)(*bucket)->ForEachBack([&](ByteView key, ByteView value, bool /*is_bucket*/) {
    const auto record = DecodeKeyRecord(key, value);
    if (record && record->revision.main <= revision_) Take(OutlineOf(*record, {.value_crc = true}));
    return true;
  });
}

Status MemberKeyReader::ReplayTail() {
  const Backend& backend = *findings_.backend;
  KeySpace space;
  KeyRequest grant;
  grant.kind = RequestKind::kLeaseGrant;
  for (const Lease& lease : backend.leases) {
    grant.lease = lease.id;
    space.Take(grant, {});
  }
  before_.MoveInto(space);
  ASSIGN_OR_RETURN(space.admission(), Admission::After(data_, *findings_.log,
                                                       backend.consistent_index, RulesOf(backend)));
  return Replay(std::move(space), backend.consistent_index);
}

// A request about users counts even if etcd has rejected it, so that no loss is overlooked.
void MemberKeyReader::FollowLeasesAndUsers(const KeyRequest& request) {
  if (GrantsLease(request)) builder_.AddLease({request.lease, request.lease_ttl});
  if (request.enables_users) {
    auth_.is_enabled = true;
  } else if (ChangesUsers(request.auth_field)) {
    ++auth_.revision;
    if (request.auth_field == kAuthDisableField) auth_.is_enabled = false;
  }
}

// A write above the commit index on disk is included, because it may have been acknowledged.
Status MemberKeyReader::Replay(KeySpace space, std::uint64_t after) {
  const std::size_t max_keys = space.keys().size() + kMaxReplayedKeys;
  const std::uint64_t committed = reading_.through.value_or(findings_.CommitIndex());
  const HeldRecords none{{}, [](std::uint64_t) { return true; }};
  KeyReplay replay(std::move(space), revision_, none);
  raftlog::EntryReader reader(data_, *findings_.log);
  bool& is_exact = result_.is_exact;
  for (const raftlog::EntryRef& entry : findings_.log->entries) {
    if (entry.index <= after || entry.index > reading_.through.value_or(entry.index)) continue;
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
    if (!request) continue;
    FollowLeasesAndUsers(*request);
    const Applied applied = replay.Apply(*request);
    is_exact = is_exact && applied.is_exact && !applied.is_open && entry.index <= committed;
    if (is_exact) revision_ = std::max(revision_, applied.revision);
    const std::uint64_t revision = is_exact ? revision_ : std::max(applied.revision, revision_ + 1);
    for (const WrittenRecord& record : applied.records) {
      builder_.Add(record.key, revision, record.state, !is_exact);
      if (reading_.on_logged_write) reading_.on_logged_write(record);
    }
    if (replay.space().keys().size() <= max_keys) continue;
    gap_ = "the WAL has too many keys to replay";
    is_exact = false;
    break;
  }
  return {};
}

KeysAndHash MemberKeyReader::Finish(bool is_corrupt) {
  result_.keys = std::make_shared<KeyIndex>(std::move(builder_).Finish(revision_, compacted_));
  KeyIndex& index = *result_.keys;
  index.is_corrupt = index.is_corrupt || is_corrupt;
  index.auth = auth_;
  if (!gap_.empty()) index.gap = std::move(gap_);
  return std::move(result_);
}

KeysAndHash MemberKeyReader::ReadDatabaseAndTail() && {
  const Backend& backend = *findings_.backend;
  const std::uint64_t applied = backend.consistent_index;
  revision_ = backend.revision();
  compacted_ = backend.compacted;
  auth_ = AuthStateOf(backend.users);
  for (const Lease& lease : backend.leases) builder_.AddLease(lease);

  const auto& log = findings_.log;
  // The WAL of a restored cluster does not continue the empty database that etcd creates.
  const bool lacks_restored_keys = log && applied == 0 && revision_ <= 1 && BeganWithARestore(*log);
  const bool has_tail = log && !lacks_restored_keys &&
                        (log->entries.empty() || log->entries.front().index <= applied + 1);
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

  const bool is_readable = findings_.backend_path.empty() || ReadRecords();
  if (result_.is_outdated) return std::move(result_);
  if (!is_readable) ReadAroundDamage();
  if (const Status replayed = has_tail ? ReplayTail() : Status(); !replayed) {
    gap_ = replayed.error().message;
    result_.is_exact = false;
    result_.is_outdated = IsNotFound(replayed.error()) || replayed.error().code == "log-changed";
  }
  const bool is_corrupt = !is_readable || !findings_.recovery.cause.empty();
  // Without all leases, a put in the WAL may seem to have been rejected.
  if (is_corrupt || !backend.problems.empty()) gap_ = "the database is corrupt";
  return Finish(is_corrupt);
}

KeysAndHash MemberKeyReader::ReplayWal() && {
  if (!findings_.log || findings_.log->Find(1) == nullptr || BeganWithARestore(*findings_.log) ||
      findings_.log->entries.size() != findings_.LastIndex()) {
    return {};
  }
  if (!Replay(KeySpace(), 0) || !gap_.empty()) return {};
  gap_ = "the database is missing or corrupt, so only the WAL was read";
  // The WAL does not show the revision bump of a rescue.
  return Finish(/*is_corrupt=*/findings_.LedAloneFrom() != 0);
}

}  // namespace

AuthState AuthStateOf(const Users& users) {
  return {std::max<std::uint64_t>(users.revision, 1), users.are_in_force};
}

std::shared_ptr<KeyIndex> ReadKeys(const FileView& data, const Findings& findings) {
  return ReadKeysAndHash(data, findings, {}).keys;
}

KeysAndHash ReadKeysAndHash(const FileView& data, const Findings& findings,
                            const KeyReading& reading) {
  Result<std::unique_ptr<FileView>> recovered;
  if (!findings.amends.empty()) recovered = edit::MakeOverlay(data, findings.amends);
  if (!recovered) return {};
  const FileView& files = findings.amends.empty() ? data : **recovered;
  KeysAndHash read;
  const auto read_database = [&] {
    read = MemberKeyReader(files, findings, reading).ReadDatabaseAndTail();
    return read.keys != nullptr;
  };
  if (findings.backend) RetryRead(read_database, kAttemptsForDatabase);
  const bool lacks_records =
      read.keys ? read.keys->is_corrupt && findings.amends.empty() : !findings.backend;
  if (!lacks_records) return read;
  KeysAndHash replayed = MemberKeyReader(files, findings, reading).ReplayWal();
  replayed.hash = read.hash;
  return replayed.keys && (!read.keys || replayed.keys->revision >= read.keys->revision) ? replayed
                                                                                         : read;
}

bool MarkUnloggedValues(const FileView& data, const Findings& findings, KeyIndex& index) {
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
  return read.has_value();
}

std::uint64_t FindFirstLoggedWrite(const FileView& data, const Findings& findings, KeyIndex index) {
  if (!findings.log || !MarkUnloggedValues(data, findings, index)) return 0;
  std::uint64_t first = 0;
  for (const KeyVersion& write : index.shards | std::views::join) {
    // A request whose guard has failed can have the value of a record that is older than the WAL.
    const bool may_be_in_wal = write.modified + findings.log->entries.size() > index.revision;
    if (!write.is_live() || write.is_unlogged || !may_be_in_wal) continue;
    if (first == 0 || write.modified < first) first = write.modified;
  }
  return first;
}

void MarkSupersededWrites(const FileView& data, const Findings& findings, const Copy& cluster,
                          Copy& member) {
  if (!findings.log || !member.keys || !cluster.keys) return;
  const auto log = raftlog::ReadLog(data, kLogDirectory, {.earlier = &*findings.log});
  if (!log) return;
  const auto leads_to = [](const Operation& operation, const KeyVersion* state) {
    if (state == nullptr) return operation.kind == Operation::Kind::kDeletion;
    return operation.kind == Operation::Kind::kPut &&
           ChecksumOfValue(DigestOf(operation.value)) == state->value;
  };
  const auto marked = std::make_shared<KeyIndex>(*member.keys);
  raftlog::EntryReader reader(data, *log);
  for (const raftlog::EntryRef& entry : log->entries) {
    const auto request = ReadKeyRequest(reader, entry);
    if (!request) return;
    if (!*request) continue;
    ForEachWrite(**request, [&](const Operation& operation) {
      KeyVersion* const write = marked->Find(HashOfKey(operation.key));
      if (write == nullptr) return;
      if (leads_to(operation, cluster.keys->Find(write->key))) write->is_superseded = true;
      if (entry.index <= findings.LastIndex() && leads_to(operation, write))
        write->is_superseded = false;
    });
  }
  // A leader's progress, or a request that only this member has missed, shows that it has not forked.
  // The cluster has then had its last writes too, and may have updated those objects since.
  auto writes = marked->shards | std::views::join;
  const bool has_followed =
      MatchLogs(member, cluster).proven != 0 ||
      std::ranges::any_of(writes, [](const KeyVersion& write) { return write.is_superseded; });
  for (KeyVersion& write : writes) {
    const KeyVersion* const theirs = has_followed ? cluster.keys->Find(write.key) : nullptr;
    if (theirs != nullptr && theirs->modified > marked->revision &&
        (theirs->version > write.version || theirs->created > marked->revision))
      write.is_superseded = true;
  }
  member.keys = marked;
}

}  // namespace rescue::etcd
