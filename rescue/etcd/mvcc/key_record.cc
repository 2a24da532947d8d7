#include "rescue/etcd/mvcc/key_record.h"

#include "rescue/common/base/proto.h"
#include "rescue/etcd/mvcc/key_outline.h"

namespace rescue::etcd {
namespace {

std::unexpected<Error> BadRecord(ByteView key, std::string_view reason) {
  return Fail(
      ErrorKind::kDataDamaged, "bad-key-record",
      fmt::format("bucket key: record {}: {}",
                  ToHex(key.first(std::min<std::size_t>(key.size(), kTombstoneSize))), reason),
      "check this database with the `inspect` command; if it is corrupt, use another survivor or a "
      "backup");
}

Result<std::uint64_t> ReadRevisionOf(const bolt::Bucket& meta, std::string_view name) {
  ASSIGN_OR_RETURN(const auto value, meta.Get(AsBytes(name)));
  if (!value) return std::uint64_t{0};
  const auto revision = DecodeRevision(*value);
  if (!revision) {
    return Fail(ErrorKind::kDataDamaged, "bad-compact-revision",
                fmt::format("bucket meta: {} is not a valid revision", name),
                "check this database with the `inspect` command; if it is corrupt, use another "
                "survivor or a backup");
  }
  return revision->main;
}

}  // namespace

Result<KeyRecord> DecodeKeyRecord(ByteView key, ByteView value) {
  KeyRecord record;
  if (DecodeUsualRecord(key, value, record)) return record;
  if (!DecodeRevision(key)) return BadRecord(key, "the record's key is not a valid revision");
  const Status read =
      ReadMessage(value, "KeyValue", Field{1, record.key}, Field{2, record.create_revision},
                  Field{3, record.mod_revision}, Field{4, record.version}, Field{5, record.value},
                  Field{6, record.lease});
  if (!read) return BadRecord(key, "the record's value is not a valid key-value message");
  return record;
}

Result<KeyRecord> DecodeKeyElement(ByteView key, ByteView value, bool is_bucket) {
  return is_bucket ? BadRecord(key, "it is a nested bucket") : DecodeKeyRecord(key, value);
}

bool IsReadable(ByteView key, ByteView value) {
  KeyRecord unused;
  return DecodeUsualRecord(key, value, unused) || DecodeKeyRecord(key, value).has_value();
}

// A revision bump leaves a record without a value.
bool IsConsistentRecord(const KeyRecord& record) {
  if (record.raw_value.empty()) return !record.tombstone;
  if (record.key.empty()) return false;
  if (record.tombstone) return record.mod_revision == 0 && record.value.empty();
  return record.mod_revision == record.revision.main && record.version > 0 &&
         record.create_revision <= record.mod_revision;
}

bool IsSoundRecord(ByteView key, ByteView value) {
  if (KeyRecord usual; DecodeUsualRecord(key, value, usual)) return IsConsistentRecord(usual);
  const auto record = DecodeKeyRecord(key, value);
  return record && IsConsistentRecord(*record);
}

Bytes EncodeRecordKey(const KeyRecord& record) {
  const auto key = EncodeRevision(record.revision);
  return ToBytes(ByteView(key).first(record.tombstone ? kTombstoneSize : kRevisionSize));
}

// Protobuf leaves out a field that is zero or empty.
void EncodeRecordValue(const KeyRecord& record, std::string& into) {
  into.clear();
  if (record.key.empty()) return;
  ProtoWriter writer(into);
  writer.add_bytes(1, ProtoView(record.key));
  if (record.tombstone) return;
  if (record.create_revision != 0) writer.add_uint64(2, record.create_revision);
  if (record.mod_revision != 0) writer.add_uint64(3, record.mod_revision);
  if (record.version != 0) writer.add_uint64(4, record.version);
  if (!record.value.empty()) writer.add_bytes(5, ProtoView(record.value));
  if (record.lease != 0) writer.add_uint64(6, record.lease);
}

Bytes EncodeRecordValue(const KeyRecord& record) {
  std::string encoded;
  EncodeRecordValue(record, encoded);
  return EncodedBytes(encoded);
}

Bytes EncodeLease(std::uint64_t id, std::uint64_t ttl) {
  std::string encoded;
  ProtoWriter writer(encoded);
  writer.add_uint64(1, id);
  writer.add_uint64(2, ttl);
  return EncodedBytes(encoded);
}

Status ForEachKeyRecord(const bolt::Database& database,
                        const std::function<bool(const KeyRecord&)>& visit) {
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(kKeyBucket)));
  return bucket ? FinishSweep(*bucket, {}, {}, visit) : Status();
}

Result<RevisionBounds> ReadRevisionBounds(const bolt::Database& database) {
  RevisionBounds bounds;
  ASSIGN_OR_RETURN(const auto meta, database.FindBucket(AsBytes("meta")));
  if (meta) {
    ASSIGN_OR_RETURN(const auto finished, ReadRevisionOf(*meta, "finishedCompactRev"));
    ASSIGN_OR_RETURN(const auto scheduled, ReadRevisionOf(*meta, "scheduledCompactRev"));
    bounds.compacted = std::max(finished, scheduled);
    bounds.compaction_pending = scheduled > finished;
  }
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(kKeyBucket)));
  if (bucket) {
    ASSIGN_OR_RETURN(const auto last, bucket->Last());
    if (last) {
      const auto revision = DecodeRevision(last->first);
      if (!revision) return BadRecord(last->first, "the record's key is not a valid revision");
      bounds.latest = std::max(bounds.latest, revision->main);
    }
  }
  // The last write may have been a deletion that was compacted away.
  bounds.latest = std::max(bounds.latest, bounds.compacted);
  return bounds;
}

Result<std::uint64_t> ChooseRevision(const RevisionBounds& bounds, std::uint64_t wanted) {
  if (wanted == 0) return bounds.latest;
  if (wanted < bounds.compacted) {
    return Fail(ErrorKind::kUsage, "revision-compacted",
                fmt::format("cannot read revision {}: revisions below {} were compacted", wanted,
                            bounds.compacted),
                fmt::format("choose a revision from {} to {}", bounds.compacted, bounds.latest));
  }
  if (wanted > bounds.latest) {
    return Fail(ErrorKind::kUsage, "revision-future",
                fmt::format("cannot read revision {}: the latest revision in the database is {}",
                            wanted, bounds.latest),
                fmt::format("choose a revision from {} to {}",
                            std::max<std::uint64_t>(bounds.compacted, 1), bounds.latest));
  }
  return wanted;
}

std::optional<Revision> DecodeRevision(ByteView key) {
  if (key.size() != kRevisionSize && key.size() != kTombstoneSize) return std::nullopt;
  if (key.size() == kTombstoneSize && key.back() != std::byte{'t'}) return std::nullopt;
  ByteReader reader(key);
  const auto main = reader.Read<ub64>();
  const auto separator = reader.Take(1);
  const auto sub = reader.Read<ub64>();
  if (!main || !separator || !sub || separator->front() != std::byte{'_'}) return std::nullopt;
  return Revision{main->Get(), sub->Get()};
}

std::array<std::byte, kTombstoneSize> EncodeRevision(Revision revision) {
  struct Text {
    ub64 main;
    std::array<char, 1> separator{'_'};
    ub64 sub;
    std::array<char, 1> mark{'t'};
  };
  static_assert(sizeof(Text) == kTombstoneSize);
  Text text;
  text.main = revision.main;
  text.sub = revision.sub;
  return std::bit_cast<std::array<std::byte, kTombstoneSize>>(text);
}

}  // namespace rescue::etcd
