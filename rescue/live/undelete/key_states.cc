#include "rescue/live/undelete/key_states.h"

#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/stable_read.h"
#include "rescue/etcd/mvcc/wal_interpreter.h"
#include "rescue/live/undelete/old_values.h"

namespace rescue::undelete {
namespace {

constexpr int kMaxReads = 5;

// Returns as much of an inspection as the key reader needs: one commit, and the entries after it.
Result<etcd::Findings> ReadCommitAndTail(const FileView& data, std::string_view path,
                                         bool has_wal) {
  etcd::Findings findings;
  findings.backend_path = path;
  const auto read = [&](const auto& file, const auto&) { return etcd::ReadBackend(file, path); };
  ASSIGN_OR_RETURN(findings.backend, path.empty()
                                         ? etcd::Backend()
                                         : etcd::ReadOneCommit<etcd::Backend>(data, path, read));
  ASSIGN_OR_RETURN(findings.log,
                   has_wal ? raftlog::ReadLog(data, etcd::kLogDirectory) : raftlog::Log());
  std::erase_if(findings.log->entries, [&](const raftlog::EntryRef& it) {
    return it.index <= findings.ConsistentIndex();
  });
  return findings;
}

}  // namespace

Result<KeyStates> KeyStates::Read(const FileView& data, std::string_view database, bool has_wal) {
  // A running etcd may compact records that have not been read yet, or purge its WAL after a Raft snapshot.
  std::optional<KeyStates> states;
  Result<bool> is_read;
  const auto read = [&] {
    states.emplace(KeyStates(data, database));
    is_read =
        ReadAll(data, [&](const FileView& files) { return states->ReadFiles(files, has_wal); });
    return is_read ? *is_read : !IsNotFound(is_read.error());
  };
  etcd::RetryRead(read, kMaxReads);
  if (!is_read) return Fail(is_read.error());
  if (*is_read) return *std::move(states);
  return Fail(ErrorKind::kRefused, "etcd-writes",
              "cannot list the keys while etcd is compacting them",
              "run this command again in a minute");
}

Result<bool> KeyStates::ReadFiles(const FileView& files, bool has_wal) {
  ASSIGN_OR_RETURN(const etcd::Findings findings, ReadCommitAndTail(files, database_, has_wal));
  const auto keep_value = [&](const etcd::WrittenRecord& record) {
    if (record.deletes()) wal_values_.erase(record.key);
    if (record.value) wal_values_[record.key] = ToBytes(*record.value);
  };
  // Entries above the commit index on disk count too, because they may have been acknowledged.
  const etcd::KeysAndHash read = etcd::ReadKeysAndHash(
      files, findings, {.through = findings.LastIndex(), .on_logged_write = keep_value});
  if (!read.keys || read.is_outdated) return false;
  if (read.keys->is_corrupt && read.keys->revision <= etcd::kMaxIndexedRevision)
    return etcd::CannotListKeys(database_);
  index_ = std::move(*read.keys);
  if (!read.is_exact && index_.gap.empty())
    index_.gap = "its WAL has requests that etcd may have rejected";
  index_.is_corrupt = !index_.gap.empty();
  scale_ = {index_.gaps};
  database_revision_ = findings.backend->revision();
  return true;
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
