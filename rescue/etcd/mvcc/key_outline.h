// A key record without its value. Outlines are small, so the records of a large database can be read
// in the order of the file, and then be visited in the order of their revisions.
#pragma once

#include "rescue/common/base/checksum.h"
#include "rescue/etcd/bolt/sweep.h"
#include "rescue/etcd/mvcc/usual_record.h"

namespace rescue::etcd {

struct KeyOutline {
  Revision revision;
  bool tombstone = false;
  ByteView key;
  std::uint64_t create_revision = 0;
  std::uint64_t mod_revision = 0;
  std::uint64_t version = 0;
  std::uint64_t lease = 0;
  std::uint64_t value_size = 0;
  std::uint64_t raw_value_size = 0;
  std::uint32_t value_crc = 0;
  std::uint32_t raw_crc = 0;  // of KeyRecord::raw_key and KeyRecord::raw_value

  std::uint64_t raw_size() const {
    return (tombstone ? kTombstoneSize : kRevisionSize) + raw_value_size;
  }
  // As DigestOf returns it.
  std::uint64_t value_digest() const { return value_size << 32 | value_crc; }
};

struct OutlineRequest {
  static constexpr std::uint64_t kNewest = ~std::uint64_t{0};

  // The main revisions to visit, inclusive.
  std::uint64_t first = 0;
  std::uint64_t last = kNewest;
  // A checksum that is not requested is 0.
  bool value_crc = false;
  bool raw_crc = false;
};

[[gnu::always_inline]] inline KeyOutline OutlineOf(const KeyRecord& record,
                                                   const OutlineRequest& request = {}) {
  return {.revision = record.revision,
          .tombstone = record.tombstone,
          .key = record.key,
          .create_revision = record.create_revision,
          .mod_revision = record.mod_revision,
          .version = record.version,
          .lease = record.lease,
          .value_size = record.value.size(),
          .raw_value_size = record.raw_value.size(),
          .value_crc = request.value_crc ? Crc32c(0, record.value) : 0,
          .raw_crc = request.raw_crc ? Crc32c(Crc32c(0, record.raw_key), record.raw_value) : 0};
}

// A packed form for memory, of about 20 bytes and the key. The key of the result points into it.
void PackOutline(const KeyOutline& outline, std::string& packed);
KeyOutline TakeOutline(std::string_view& packed);

// A sweep delivers outlines, or whole records of which `wants` should choose a small part.
bolt::SweepRequest ForOutlines(const OutlineRequest& request,
                               const std::function<bool(const KeyOutline&)>& visit);
bolt::SweepRequest ForRecords(const std::function<bool(ByteView key, ByteView value)>& wants,
                              const std::function<bool(const KeyRecord&)>& visit);

// bolt::Sweep for the key bucket.
bolt::Swept SweepRevisions(const bolt::Bucket& keys, const OutlineRequest& revisions,
                           bolt::SweepRequest request);
inline bolt::Swept SweepOutlines(const bolt::Bucket& keys, const OutlineRequest& request,
                                 const std::function<bool(const KeyOutline&)>& visit) {
  return SweepRevisions(keys, request, ForOutlines(request, visit));
}

// The key of the bucket at which a main revision begins; empty for 0.
Bytes StartOfRevision(std::uint64_t main);

// Visits the records that a sweep has left. The walk passes the swept records again, so that it
// meets any damage where it would without a sweep.
template <typename Visit>
Status FinishSweep(const bolt::Bucket& keys, const OutlineRequest& request, bolt::Swept swept,
                   const Visit& visit) {
  if (swept.is_finished) return {};
  Status decoded;
  const auto take = [&](ByteView key, ByteView value, bool is_bucket) -> bool {
    if (swept.records > 0) {
      --swept.records;
      return true;
    }
    KeyRecord record;
    if (is_bucket || !DecodeUsualRecord(key, value, record)) {
      auto unusual = DecodeKeyElement(key, value, is_bucket);
      if (!unusual) {
        decoded = Fail(std::move(unusual).error());
        return false;
      }
      record = *unusual;
    }
    return record.revision.main <= request.last && visit(record);
  };
  RETURN_IF_ERROR(keys.ForEach(take, StartOfRevision(request.first)));
  return decoded;
}

// Like ForEachKeyRecord, but without a disk request for each leaf of an aged database.
template <typename Visit>
Status ForEachKeyOutline(const bolt::Database& database, const OutlineRequest& request,
                         const Visit& visit) {
  ASSIGN_OR_RETURN(const auto keys, database.FindBucket(AsBytes(kKeyBucket)));
  if (!keys) return {};
  return FinishSweep(*keys, request, SweepOutlines(*keys, request, std::cref(visit)),
                     [&](const KeyRecord& record) { return visit(OutlineOf(record, request)); });
}

// The same with the values of the keys that `wants` chooses. It is asked in any order, and ahead of
// the visits.
Status ForEachWantedRecord(const bolt::Database& database, const OutlineRequest& request,
                           const std::function<bool(const KeyRecord&)>& wants,
                           const std::function<bool(const KeyRecord&)>& visit);

}  // namespace rescue::etcd
