#include "rescue/etcd/mvcc/compacted_copy.h"

#include "rescue/common/base/activity.h"
#include "rescue/common/base/checksum.h"
#include "rescue/etcd/bolt/check.h"

namespace rescue::etcd {
namespace {

// A record in 64 bits: its position in the bucket (32), the size of its value (31), and whether it
// is a tombstone (1). These numbers sort by position.
constexpr std::uint64_t kMaxRecords = 0xFFFF'FFFF;
constexpr std::uint64_t kRecordsPerBookmark = 2048;
constexpr std::size_t kPrefetchDistance = 12;

std::uint64_t PackRecord(std::uint64_t position, const KeyOutline& record) {
  return position << 32 | record.raw_value_size << 1 | (record.tombstone ? 1U : 0U);
}
std::uint64_t PositionOf(std::uint64_t packed) { return packed >> 32; }
std::size_t ValueSizeOf(std::uint64_t packed) { return (packed & 0xFFFF'FFFF) >> 1; }
bool IsTombstone(std::uint64_t packed) { return (packed & 1) != 0; }
std::size_t KeySizeOf(std::uint64_t packed) {
  return IsTombstone(packed) ? kTombstoneSize : kRevisionSize;
}
std::uint64_t StoredSizeOf(std::uint64_t packed) {
  return bolt::kElementSize + KeySizeOf(packed) + ValueSizeOf(packed);
}

using RecordAction = std::function<Status(ByteView key, ByteView value)>;
using BucketAction = std::function<Status(const std::string& name, const bolt::Bucket& bucket)>;

std::unexpected<Error> NestedBucket() {
  return bolt::DamagedPage("the database has a nested bucket, which etcd never creates");
}

Status VisitRecords(const bolt::Bucket& bucket, const RecordAction& act) {
  Status done;
  RETURN_IF_ERROR(bucket.ForEach([&](ByteView key, ByteView value, bool is_bucket) {
    Status one = is_bucket ? NestedBucket() : act(key, value);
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

// Visits the live records, and reads only the stretches between two bookmarks that have any. The
// last stretch is always read, which shows whether records were added.
class LiveRecordReader {
 public:
  LiveRecordReader(const bolt::Bucket& bucket, const LiveRecords& live)
      : bucket_(bucket), live_(live), next_(live.kept.begin()) {}

  Status ForEach(const RecordAction& act) {
    const auto& marks = live_.bookmarks;
    Activity activity("copying the live keys", live_.kept.size());
    for (std::size_t stretch = 0; stretch <= marks.size(); ++stretch) {
      activity.Reach(static_cast<std::uint64_t>(next_ - live_.kept.begin()));
      const bool is_last = stretch == marks.size();
      const std::uint64_t end = is_last ? kMaxRecords : marks[stretch].position;
      if (!is_last && (next_ == live_.kept.end() || PositionOf(*next_) >= end)) continue;
      RETURN_IF_ERROR(ReadStretch(stretch == 0 ? nullptr : &marks[stretch - 1], end, act));
      if (position_ != (is_last ? live_.records : end)) return DatabaseChanged();
    }
    return {};
  }

 private:
  Status ReadStretch(const LiveRecords::Bookmark* from, std::uint64_t end,
                     const RecordAction& act) {
    position_ = from != nullptr ? from->position : 0;
    const auto start = EncodeRevision(from != nullptr ? from->revision : Revision());
    Status done;
    const auto visit = [&](ByteView key, ByteView value, bool is_bucket) {
      if (next_ != live_.kept.end() && PositionOf(*next_) == position_) {
        const bool is_same = !is_bucket && value.size() == ValueSizeOf(*next_++);
        done = is_same ? act(key, value) : DatabaseChanged();
      }
      return ++position_ < end && done.has_value();
    };
    RETURN_IF_ERROR(bucket_.ForEach(visit, ByteView(start).first(kRevisionSize)));
    return done;
  }

  const bolt::Bucket& bucket_;
  const LiveRecords& live_;
  std::vector<std::uint64_t>::const_iterator next_;
  std::uint64_t position_ = 0;
};

}  // namespace

bool LiveRecordFinder::is_full() const {
  constexpr std::size_t kMaxPending = KeyTable::kShards * kRecordsPerBatch;
  return found_.records == kMaxRecords || current_.size() + kMaxPending >= KeyTable::kMaxKeys;
}

Status LiveRecordFinder::Add(const KeyRecord& record) {
  if (is_full()) return TooManyKeys("find the current revisions");
  Queue(OutlineOf(record));
  return {};
}

[[gnu::always_inline]] inline void LiveRecordFinder::Queue(const KeyOutline& record) {
  const std::uint64_t position = found_.records++;
  const std::uint64_t packed = PackRecord(position, record);
  // A revision bump has no key, and its revision may differ from one plan to the next.
  const bool can_be_found = !record.key.empty() && !record.tombstone;
  if (can_be_found && position % kRecordsPerBookmark == kRecordsPerBookmark - 1) {
    found_.bookmarks.push_back({position, record.revision});
  }
  // Until Finish, `kept` holds only the records that stay without being current.
  if (std::exchange(revision_, record.revision.main) != record.revision.main) found_.kept.clear();
  if (record.key.empty() && previous_ != KeyTable::kNone) found_.kept.push_back(previous_);
  previous_ = packed;
  if (record.tombstone) found_.kept.push_back(packed);
  found_.bytes += StoredSizeOf(packed);

  PrefixUsage& row = prefixes_.RowOf(AsText(record.key));
  const KeyTable::Fingerprint key = current_.FingerprintOf(record.key);
  Batch& batch = pending_[KeyTable::ShardNumberOf(key)];
  batch.emplace_back(key, packed, &row);
  // The processor does not prefetch for this many streams by itself.
  __builtin_prefetch(batch.data() + std::min(batch.size() + 2, batch.capacity()));
  if (batch.size() == kRecordsPerBatch) SettleAll(batch);
}

void LiveRecordFinder::SettleAll(Batch& batch) {
  const std::size_t size = batch.size();
  for (std::size_t ahead = 0; ahead < size + kPrefetchDistance; ++ahead) {
    if (ahead < size) current_.Prefetch(batch[ahead].key);
    if (ahead >= kPrefetchDistance) Settle(batch[ahead - kPrefetchDistance]);
  }
  batch.clear();
}

void LiveRecordFinder::Settle(const Pending& record) {
  PrefixUsage& row = *record.row;
  std::uint64_t replaced = KeyTable::kNone;
  if (IsTombstone(record.packed)) {
    replaced = current_.Take(record.key);
    row.history_bytes += StoredSizeOf(record.packed);
  } else {
    replaced = std::exchange(*current_.At(record.key), record.packed);
    ++row.keys;
    row.live_bytes += StoredSizeOf(record.packed);
  }
  if (replaced == KeyTable::kNone) return;
  --row.keys;
  row.live_bytes -= StoredSizeOf(replaced);
  row.history_bytes += StoredSizeOf(replaced);
}

Status LiveRecordFinder::AddAll(const bolt::Database& database) {
  bool has_room = true;
  RETURN_IF_ERROR(ForEachKeyOutline(database, {}, [&](const KeyOutline& record) {
    has_room = !is_full();
    if (has_room) Queue(record);
    return has_room;
  }));
  return has_room ? Status() : TooManyKeys("find the current revisions");
}

LiveRecords LiveRecordFinder::Finish() {
  for (Batch& batch : std::exchange(pending_, {})) SettleAll(batch);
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
    return name == kKeyBucket ? LiveRecordReader(bucket, live).ForEach(copy)
                              : VisitRecords(bucket, copy);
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
