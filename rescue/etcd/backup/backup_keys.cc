#include "rescue/etcd/backup/backup_keys.h"

#include "rescue/etcd/backup/events.h"
#include "rescue/etcd/bolt/leaves.h"
#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/compare/read_keys.h"

namespace rescue::backup {
namespace {

// A compressed or remote snapshot is slow to read in any other order than that of the file.
Result<etcd::Backend> AddSnapshot(const Source& source, etcd::KeyIndexBuilder& builder) {
  ASSIGN_OR_RETURN(const auto file, OpenPlainBase(source));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(etcd::kKeyBucket)));
  ASSIGN_OR_RETURN(etcd::Backend backend, etcd::ReadBackend(*file, source.base_path));
  for (const etcd::Lease& lease : backend.leases) builder.AddLease(lease);
  Status decoded;
  const auto add = [&](ByteView key, ByteView value, bool /*is_bucket*/) {
    const auto record = etcd::DecodeKeyRecord(key, value);
    if (record) {
      builder.Add(AsText(record->key), record->revision.main, etcd::StateOf(*record));
    } else {
      decoded = Fail(record.error());
    }
    return record.has_value();
  };
  if (bucket) RETURN_IF_ERROR(bolt::ForEachInFileOrder(*file, database.meta(), *bucket, add));
  RETURN_IF_ERROR(decoded);
  return backend;
}

Result<etcd::KeyIndex> ReadBackupKeys(const Source& source, StoreObject& reading) {
  etcd::KeyIndexBuilder builder;
  ASSIGN_OR_RETURN(const etcd::Backend base, AddSnapshot(source, builder));
  std::uint64_t revision = base.revision();
  for (const StoreObject& delta : source.deltas) {
    reading = delta;
    RETURN_IF_ERROR(ForEachEvent(*source.files, delta, [&](const Event& event) -> Status {
      if (event.main <= base.revision() || event.main > source.target) return {};
      builder.Add(event.key, event.main, StateAfter(event));
      revision = std::max(revision, event.main);
      return {};
    }));
  }
  etcd::KeyIndex index = std::move(builder).Finish(revision, base.compacted);
  index.auth = etcd::AuthStateOf(base.users);  // Delta snapshots have no users.
  index.has_entry_for_each_write = base.revision() <= base.consistent_index + 1;
  return index;
}

}  // namespace

etcd::KeyState StateAfter(const Event& event) {
  if (event.tombstone) return {};
  return {event.create_revision, event.main, event.version, event.lease,
          etcd::DigestOf(AsBytes(event.value))};
}

std::shared_ptr<const etcd::KeyIndex> ReadKeys(const Source& source) {
  if (const auto& copy = source.base.copy)
    return copy->keys.index
               ? copy->keys.index
               : etcd::ReadKeysAndHash(copy->data(), copy->findings, {.through = 0}).keys;
  auto keys = ReadSound(source, ReadBackupKeys);
  return keys ? std::make_shared<const etcd::KeyIndex>(*std::move(keys)) : nullptr;
}

}  // namespace rescue::backup
