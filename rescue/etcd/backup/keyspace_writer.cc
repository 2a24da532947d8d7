#include "rescue/etcd/backup/keyspace_writer.h"

#include "rescue/common/base/proto.h"

namespace rescue::backup {

void EncodeKeyRecord(const Event& event, std::string& into) {
  into.clear();
  ProtoWriter writer(into);
  writer.add_bytes(1, event.key.data(), event.key.size());
  if (event.tombstone) return;
  if (event.create_revision != 0) writer.add_uint64(2, event.create_revision);
  if (event.main != 0) writer.add_uint64(3, event.main);
  if (event.version != 0) writer.add_uint64(4, event.version);
  if (!event.value.empty()) writer.add_bytes(5, event.value.data(), event.value.size());
  if (event.lease != 0) writer.add_uint64(6, event.lease);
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
  const auto encoded = etcd::EncodeRevision(revision);
  const ByteView key =
      ByteView(encoded).first(event.tombstone ? etcd::kTombstoneSize : etcd::kRevisionSize);
  EncodeKeyRecord(event, record_);
  RETURN_IF_ERROR(appender_.Append(key, AsBytes(record_)));
  reached_ = revision;
  return {};
}

}  // namespace rescue::backup
