// The records of bucket "key", where etcd keeps every revision of every key that was not compacted.
//
// A record's key is its revision, so the bucket's order is the order in which the writes
// happened. Its value is mvccpb.KeyValue; a deletion (tombstone) has only the key
// in it. Sources: mvcc/revision.go, api/mvccpb/kv.proto, mvcc/kvstore.go (restore).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/bolt/database.h"

namespace rescue::etcd {

// A revision of etcd's key space, and how it is written as a key of bucket "key".
//
// 17 bytes: main, big-endian 64 bits; '_'; sub, big-endian 64 bits; a deletion (tombstone) has a
// 't' after it (server/storage/mvcc/revision.go, RevToBytes; the same from 3.4 to 3.7). Main
// counts transactions that changed something, sub the changes within one, from 0.
struct Revision {
  std::uint64_t main = 0;
  std::uint64_t sub = 0;
  // NOLINTNEXTLINE(modernize-use-nullptr): there is no pointer here
  auto operator<=>(const Revision&) const = default;
};

inline constexpr std::size_t kRevisionSize = 17;
inline constexpr std::size_t kTombstoneSize = 18;

// Reads "main_sub" (17 bytes), with or without a tombstone mark after it (18 bytes).
std::optional<Revision> DecodeRevision(ByteView key);

// The 17 bytes, and the mark; a key without the mark is the first 17 of them.
std::array<std::byte, kTombstoneSize> EncodeRevision(Revision revision);

inline constexpr std::string_view kKeyBucket = "key";

struct KeyRecord {
  Revision revision;
  bool tombstone = false;
  ByteView key;  // empty in the record that `etcdutl snapshot restore --bump-revision` leaves
  std::uint64_t create_revision = 0;  // these three are 0 in a tombstone
  std::uint64_t mod_revision = 0;
  std::uint64_t version = 0;
  ByteView value;
  std::uint64_t lease = 0;  // 0: none
  // As they lie in the backend.
  ByteView raw_key;
  ByteView raw_value;
};

// The views end with `key` and `value`. Error "bad-key-record" (kDataDamaged).
Result<KeyRecord> DecodeKeyRecord(ByteView key, ByteView value);

// The same for an element of the bucket, which must not be a nested bucket.
Result<KeyRecord> DecodeKeyElement(ByteView key, ByteView value, bool is_bucket);

// True when DecodeKeyRecord would succeed; made for reading all of them.
bool IsReadable(ByteView key, ByteView value);

// Returns true if etcd can have written the record. A put names its revision twice.
bool IsConsistentRecord(const KeyRecord& record);
// Returns true if it is both readable and consistent.
bool IsSoundRecord(ByteView key, ByteView value);

// These encode the fields as etcd does, and ignore the raw bytes.
Bytes EncodeRecordKey(const KeyRecord& record);
Bytes EncodeRecordValue(const KeyRecord& record);
// Like the previous one, but reuses the memory of `into`.
void EncodeRecordValue(const KeyRecord& record, std::string& into);
// Returns the value of a record in bucket "lease" (leasepb.Lease).
Bytes EncodeLease(std::uint64_t id, std::uint64_t ttl);

// In the order of revisions, until the visitor returns false. The views end with the call. A
// missing bucket has no records. Errors: those of bolt, and "bad-key-record" with the revision.
// To walk over a large database, use key_outline.h instead.
Status ForEachKeyRecord(const bolt::Database& database,
                        const std::function<bool(const KeyRecord&)>& visit);

// Which revisions a server that started on this backend would answer for (mvcc/kvstore.go,
// restore).
struct RevisionBounds {
  std::uint64_t latest = 1;         // an empty key space is at revision 1
  std::uint64_t compacted = 0;      // of the last compaction, also one that was not finished
  bool compaction_pending = false;  // etcd resumes it when it starts
};
Result<RevisionBounds> ReadRevisionBounds(const bolt::Database& database);

// `wanted`, or the latest for 0. Errors (kUsage): "revision-compacted", "revision-future".
Result<std::uint64_t> ChooseRevision(const RevisionBounds& bounds, std::uint64_t wanted);

}  // namespace rescue::etcd
