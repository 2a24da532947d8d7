#include "rescue/etcd/backup/keyspace_writer.h"

namespace rescue::backup {

etcd::KeyRecord RecordOf(const Event& event) {
  etcd::KeyRecord record;
  record.revision = {event.main, event.sub};
  record.tombstone = event.tombstone;
  record.key = AsBytes(event.key);
  record.value = AsBytes(event.value);
  record.create_revision = event.create_revision;
  record.mod_revision = event.tombstone ? 0 : event.main;
  record.version = event.version;
  record.lease = event.lease;
  return record;
}

Result<KeyspaceWriter> KeyspaceWriter::Open(FileSystem& files, std::string path) {
  ASSIGN_OR_RETURN(auto file, files.Open(path));
  auto write = [&files, path = std::move(path)](std::uint64_t offset, ByteView bytes) -> Status {
    RETURN_IF_ERROR(files.WriteAt(path, offset, bytes));
    files.StartWriting(path, offset, bytes.size());
    return {};
  };
  return Open(std::move(file), std::move(write));
}

Result<KeyspaceWriter> KeyspaceWriter::Open(std::unique_ptr<ReadableFile> file,
                                            bolt::BucketAppender::Sink sink) {
  ASSIGN_OR_RETURN(auto appender, bolt::BucketAppender::Open(*file, std::string(etcd::kKeyBucket),
                                                             std::move(sink)));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  ASSIGN_OR_RETURN(const auto bounds, etcd::ReadRevisionBounds(database));
  auto last = etcd::DecodeRevision(appender.last_key()).value_or(etcd::Revision{});
  // The newest writes may have been compacted away: their revisions count all the same.
  if (bounds.latest > last.main) last = {bounds.latest, ~std::uint64_t{0}};
  return KeyspaceWriter(std::move(file), std::move(appender), last);
}

Status KeyspaceWriter::Apply(const Event& event) {
  const etcd::Revision revision{event.main, event.sub};
  if (revision <= reached_) {
    return Fail(
        ErrorKind::kDataDamaged, "delta-order",
        fmt::format(
            "revision {}.{} in the backup is out of order: revision {}.{} has already been written",
            event.main, event.sub, reached_.main, reached_.sub),
        "use another backup");
  }
  const etcd::KeyRecord record = RecordOf(event);
  etcd::EncodeRecordValue(record, record_);
  RETURN_IF_ERROR(appender_.Append(etcd::EncodeRecordKey(record), AsBytes(record_)));
  reached_ = revision;
  return {};
}

}  // namespace rescue::backup
