#include "rescue/etcd/mvcc/compacted_copy.h"

#include "rescue/base/checksum.h"
#include "rescue/bolt/check.h"

namespace rescue::etcd {
namespace {

// A record in 64 bits: its position in the bucket (32), the size of its value (31), and whether it
// is a tombstone (1). These numbers sort by position.
constexpr std::uint64_t kMaxRecords = 0xFFFF'FFFF;

std::uint64_t PackRecord(std::uint64_t position, const KeyRecord& record) {
  return position << 32 | record.raw_value.size() << 1 | (record.tombstone ? 1U : 0U);
}
std::uint64_t PositionOf(std::uint64_t packed) { return packed >> 32; }
std::size_t ValueSizeOf(std::uint64_t packed) { return (packed & 0xFFFF'FFFF) >> 1; }
std::size_t KeySizeOf(std::uint64_t packed) { return kRevisionSize + (packed & 1); }
std::uint64_t StoredSizeOf(std::uint64_t packed) {
  return bolt::kElementSize + KeySizeOf(packed) + ValueSizeOf(packed);
}

using RecordAction = std::function<Status(ByteView key, ByteView value)>;
using BucketAction = std::function<Status(const std::string& name, const bolt::Bucket& bucket)>;

Status VisitRecords(const bolt::Bucket& bucket, const RecordAction& act) {
  Status done;
  RETURN_IF_ERROR(bucket.ForEach([&](ByteView key, ByteView value, bool is_bucket) {
    Status one =
        is_bucket ? bolt::DamagedPage("the database has a nested bucket, which etcd never creates")
                  : act(key, value);
    if (one) return true;
    done = std::move(one);
    return false;
  }));
  return done;
}

Status VisitBuckets(const bolt::Database& database, const BucketAction& act) {
  ASSIGN_OR_RETURN(const auto names, database.Buckets());
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(name)));
    if (!bucket) return bolt::DamagedPage(fmt::format("bucket {} is missing", Printable(name)));
    RETURN_IF_ERROR(act(name, *bucket));
  }
  return {};
}

std::unexpected<Error> DatabaseChanged() {
  return Fail(
      ErrorKind::kRefused, "plan-stale",
      "cannot compact the database: it changed after the plan was made",
      "make sure that no other process writes to the database, then run this command again");
}

Status VisitLiveRecords(const bolt::Bucket& bucket, const LiveRecords& live,
                        const RecordAction& act) {
  auto next = live.kept.begin();
  std::uint64_t position = 0;
  RETURN_IF_ERROR(VisitRecords(bucket, [&](ByteView key, ByteView value) -> Status {
    const bool is_kept = next != live.kept.end() && PositionOf(*next) == position;
    ++position;
    if (!is_kept) return {};
    if (value.size() != ValueSizeOf(*next++)) return DatabaseChanged();
    return act(key, value);
  }));
  if (position != live.records) return DatabaseChanged();
  return {};
}

}  // namespace

Status LiveRecordFinder::Add(const KeyRecord& record) {
  if (found_.records == kMaxRecords) return TooManyKeys("find the current revisions");
  const std::uint64_t packed = PackRecord(found_.records++, record);
  // Until Finish, `kept` holds only the records that stay without being current.
  if (std::exchange(revision_, record.revision.main) != record.revision.main) found_.kept.clear();
  if (record.key.empty() && previous_ != KeyTable::kNone) found_.kept.push_back(previous_);
  previous_ = packed;

  PrefixUsage& row = prefixes_.RowOf(AsText(record.key));
  const std::uint64_t size = StoredSizeOf(packed);
  found_.bytes += size;
  std::uint64_t replaced = KeyTable::kNone;
  if (record.tombstone) {
    found_.kept.push_back(packed);
    replaced = current_.Take(record.key);
    row.history_bytes += size;
  } else {
    std::uint64_t* const current = current_.At(record.key);
    if (current == nullptr) return TooManyKeys("find the current revisions");
    replaced = std::exchange(*current, packed);
    ++row.keys;
    row.live_bytes += size;
  }
  if (replaced == KeyTable::kNone) return {};
  --row.keys;
  row.live_bytes -= StoredSizeOf(replaced);
  row.history_bytes += StoredSizeOf(replaced);
  return {};
}

Status LiveRecordFinder::AddAll(const bolt::Database& database) {
  Status added;
  RETURN_IF_ERROR(ForEachKeyRecord(database, [&](const KeyRecord& record) {
    Status one = Add(record);
    if (one) return true;
    added = std::move(one);
    return false;
  }));
  return added;
}

LiveRecords LiveRecordFinder::Finish() {
  std::vector<std::uint64_t>& kept = found_.kept;
  current_.MoveTo(kept);
  std::ranges::sort(kept);
  kept.erase(std::ranges::unique(kept).begin(), kept.end());
  for (const std::uint64_t packed : kept) found_.kept_bytes += StoredSizeOf(packed);
  found_.prefixes = prefixes_.Rows();
  return std::move(found_);
}

Result<LiveRecords> FindLiveRecords(const bolt::Database& database) {
  LiveRecordFinder finder;
  RETURN_IF_ERROR(finder.AddAll(database));
  return finder.Finish();
}

Result<std::uint64_t> CompactedSize(const bolt::Database& database, const LiveRecords& live) {
  bolt::FileWriter counter(database.meta().page_size);
  RETURN_IF_ERROR(VisitBuckets(database, [&](const auto& name, const auto& bucket) -> Status {
    RETURN_IF_ERROR(counter.BeginBucket(name, bucket.sequence()));
    if (name != kKeyBucket) {
      return VisitRecords(bucket, std::bind_front(&bolt::FileWriter::Add, &counter));
    }
    for (const std::uint64_t packed : live.kept) {
      RETURN_IF_ERROR(counter.Count(KeySizeOf(packed), ValueSizeOf(packed)));
    }
    return {};
  }));
  return counter.Finish();
}

Result<std::uint32_t> WriteCompactedCopy(const bolt::Database& database, const LiveRecords& live,
                                         bolt::FileWriter::Sink sink) {
  bolt::FileWriter writer(database.meta().page_size, std::move(sink));
  std::uint32_t checksum = 0;
  const RecordAction copy = [&](ByteView key, ByteView value) {
    checksum = Crc32c(Crc32c(checksum, key), value);
    return writer.Add(key, value);
  };
  RETURN_IF_ERROR(VisitBuckets(database, [&](const auto& name, const auto& bucket) -> Status {
    checksum = Crc32c(checksum, AsBytes(name));
    RETURN_IF_ERROR(writer.BeginBucket(name, bucket.sequence()));
    return name == kKeyBucket ? VisitLiveRecords(bucket, live, copy) : VisitRecords(bucket, copy);
  }));
  RETURN_IF_ERROR(writer.Finish());
  return checksum;
}

Status CheckCompactedCopy(const ReadableFile& copy, std::uint32_t checksum) {
  ASSIGN_OR_RETURN(const bolt::CheckReport report, bolt::Check(copy));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(copy));
  std::uint32_t found = 0;
  RETURN_IF_ERROR(VisitBuckets(database, [&](const auto& name, const auto& bucket) {
    found = Crc32c(found, AsBytes(name));
    return VisitRecords(bucket, [&](ByteView key, ByteView value) {
      found = Crc32c(Crc32c(found, key), value);
      return Status();
    });
  }));
  if (report.clean() && !report.problem && found == checksum) return {};
  return Fail(
      ErrorKind::kOther, "io",
      "cannot verify the compacted database: the data read back differs from what was written",
      "check the disk, then run this command again");
}

}  // namespace rescue::etcd
