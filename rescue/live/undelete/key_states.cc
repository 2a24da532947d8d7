#include "rescue/live/undelete/key_states.h"

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/stable_read.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"
#include "rescue/live/undelete/old_values.h"

namespace rescue::undelete {
namespace {

constexpr int kMaxReads = 5;

// The keys that the outcome of some requests depends on, or that they may change.
class InvolvedKeys {
 public:
  void Add(const etcd::KeyRequest& request) {
    if (request.kind == etcd::RequestKind::kLeaseRevoke) leases_.insert(request.lease);
    Add(request.operation);
  }
  bool Contains(std::string_view key, std::uint64_t lease) const {
    return keys_.contains(key) || leases_.contains(lease) ||
           std::ranges::any_of(ranges_, [&](const auto& range) {
             return etcd::IsInRange(range.first, range.second, key);
           });
  }

 private:
  void Add(const etcd::Operation& operation) {
    Add(operation.key, operation.range_end);
    for (const etcd::Condition& it : operation.comparisons) Add(it.key, it.range_end);
    for (const etcd::Operation& it : operation.success) Add(it);
    for (const etcd::Operation& it : operation.failure) Add(it);
  }
  void Add(std::string_view key, std::string_view range_end) {
    keys_.emplace(key);
    if (!range_end.empty()) ranges_.emplace(key, range_end);
  }

  std::set<std::string, std::less<>> keys_;
  std::set<std::pair<std::string, std::string>> ranges_;
  std::set<std::uint64_t> leases_;
};

Result<InvolvedKeys> FindInvolvedKeys(const FileView& data, const raftlog::Log& log) {
  InvolvedKeys involved;
  raftlog::EntryReader reader(data, log);
  for (const raftlog::EntryRef& entry : log.entries) {
    ASSIGN_OR_RETURN(const auto request, etcd::ReadKeyRequest(reader, entry));
    if (request) involved.Add(*request);
  }
  return involved;
}

// What a replay needs from one commit of a database, apart from the keys.
struct ReplayBase {
  etcd::StoredRules rules;
  std::uint64_t revision = 1;
  etcd::KeySpace space;  // has the leases
};

Result<ReplayBase> ReadReplayBase(const bolt::Database& database) {
  ReplayBase base;
  base.rules = etcd::RulesOf(etcd::ReadSmallBuckets(database));
  ASSIGN_OR_RETURN(const auto bounds, etcd::ReadRevisionBounds(database));
  base.revision = bounds.latest;
  ASSIGN_OR_RETURN(const auto leases, database.FindBucket(AsBytes("lease")));
  if (!leases) return base;
  RETURN_IF_ERROR(leases->ForEach([&](ByteView id, ByteView, bool) {
    etcd::KeyRequest grant;
    grant.kind = etcd::RequestKind::kLeaseGrant;
    grant.lease = ByteReader(id).Read<ub64>().value_or(ub64(0)).Get();
    base.space.Take(grant, {});
    return true;
  }));
  return base;
}

Result<ReplayBase> ReadReplayBase(const FileView& data, std::string_view path) {
  Result<ReplayBase> base;
  for (std::optional<bool> stable; !path.empty() && !stable.has_value();) {
    ASSIGN_OR_RETURN(stable, etcd::LookAtOnce(data, path, [&](const auto&, const auto& database) {
                       base = ReadReplayBase(database);
                       return !base;
                     }));
  }
  return base;
}

}  // namespace

Result<KeyStates> KeyStates::Read(const FileView& data, std::string_view database, bool has_wal) {
  // A running etcd may purge a WAL segment, or compact records that have not been read yet.
  for (int reads = 1;; ++reads) {
    KeyStates states(data, database);
    const Status read = states.ReadFiles(has_wal);
    const bool was_changed = read ? states.index_.compacted > states.database_revision_
                                  : IsNotFound(read.error()) || read.error().code == "log-changed";
    if (was_changed && reads < kMaxReads) continue;
    RETURN_IF_ERROR(read);
    if (was_changed) states.gap_ = "it was compacted while it was being read";
    if (!states.gap_.empty()) states.index_.is_corrupt = true;
    return states;
  }
}

Status KeyStates::ReadFiles(bool has_wal) {
  ASSIGN_OR_RETURN(ReplayBase base, ReadReplayBase(*data_, database_));
  database_revision_ = base.revision;
  raftlog::Log log;
  if (has_wal) {
    ASSIGN_OR_RETURN(log, ReadUnappliedEntries(base.rules.index));
  }
  ASSIGN_OR_RETURN(const InvolvedKeys involved, FindInvolvedKeys(*data_, log));
  etcd::KeyIndexBuilder builder;
  etcd::RevisionBounds bounds;
  if (!database_.empty()) {
    RETURN_IF_ERROR(ForEachState(*data_, database_, base.revision, [&](const etcd::HeldRecord& it) {
      builder.Add(it.key, it.revision.main, it.state);
      NoteLease(it.key, it.state.lease);
      if (involved.Contains(it.key, it.state.lease) || base.space.keys().contains(it.key)) {
        base.space.Take({}, {.records = {{it.key, it.state, std::nullopt}}});
      }
    }));
    ASSIGN_OR_RETURN(bounds, ReadBoundsBeside(*data_, database_));
  }
  ASSIGN_OR_RETURN(base.space.admission(),
                   etcd::Admission::After(*data_, log, base.rules.index, base.rules));
  ASSIGN_OR_RETURN(const std::uint64_t revision, Replay(log, std::move(base.space), builder));
  index_ = std::move(builder).Finish(revision, bounds.compacted);
  scale_ = {index_.gaps};
  return {};
}

Result<raftlog::Log> KeyStates::ReadUnappliedEntries(std::uint64_t applied) {
  ASSIGN_OR_RETURN(raftlog::Log log, raftlog::ReadLog(*data_, etcd::kLogDirectory));
  if (log.last_index() > applied && !log.CanReplayAfter(applied)) {
    gap_ = "its WAL does not reach back to its database";
    return raftlog::Log();
  }
  std::erase_if(log.entries, [&](const raftlog::EntryRef& it) { return it.index <= applied; });
  return log;
}

// Entries above the commit index on disk count too, because they may have been acknowledged.
Result<std::uint64_t> KeyStates::Replay(const raftlog::Log& log, etcd::KeySpace space,
                                        etcd::KeyIndexBuilder& builder) {
  const etcd::HeldRecords none{{}, [](std::uint64_t) { return true; }};
  etcd::KeyReplay replay(std::move(space), database_revision_, none);
  raftlog::EntryReader reader(*data_, log);
  for (const raftlog::EntryRef& entry : log.entries) {
    ASSIGN_OR_RETURN(const auto request, etcd::ReadKeyRequest(reader, entry));
    if (!request) continue;
    const etcd::Applied applied = replay.Apply(*request);
    if (!applied.is_exact) gap_ = "its WAL has requests that etcd may have rejected";
    for (const etcd::WrittenRecord& record : applied.records) {
      builder.Add(record.key, applied.revision, record.state);
      NoteLease(record.key, record.state.lease);
      if (record.deletes()) wal_values_.erase(record.key);
      if (record.value) wal_values_[record.key] = ToBytes(*record.value);
    }
  }
  return replay.revision();
}

void KeyStates::NoteLease(std::string_view key, std::uint64_t lease) {
  if (lease != 0) {
    leased_.insert(etcd::HashOfKey(key));
  } else {
    leased_.erase(etcd::HashOfKey(key));
  }
}

etcd::KeyVersion KeyStates::Find(std::string_view key) const {
  const std::uint64_t hash = etcd::HashOfKey(key);
  const etcd::KeyVersions shard = index_.shards[etcd::KeyIndex::ShardOf(hash)];
  const auto writes = std::ranges::equal_range(shard, hash, {}, &etcd::KeyVersion::key);
  return writes.empty() ? etcd::KeyVersion() : writes.front();
}

Status KeyStates::ForEachValue(const WantsKey& wants,
                               const std::function<void(std::string_view, ByteView)>& visit) const {
  for (const auto& [key, value] : wal_values_) {
    if (wants(key)) visit(key, value);
  }
  if (database_.empty()) return {};
  // The checksum identifies the record, because a put in the WAL may have kept the previous value.
  const auto is_newest = [&](const etcd::KeyRecord& record) {
    const std::string_view key = AsText(record.key);
    const etcd::KeyVersion state = Find(key);
    return state.created != 0 && !wal_values_.contains(key) && wants(key) &&
           etcd::ChecksumOfValue(etcd::DigestOf(record.value)) == state.value;
  };
  return ForEachPut(*data_, database_, database_revision_, is_newest, visit);
}

}  // namespace rescue::undelete
