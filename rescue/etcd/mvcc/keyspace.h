// The hashes and numbers that etcd's own tools print for a database.
#pragma once

#include <deque>

#include "rescue/common/base/base.h"
#include "rescue/common/base/checksum.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/etcd/mvcc/key_table.h"

namespace rescue::etcd {

// The hash over the history of the key space: the number that `etcdctl endpoint hashkv` and
// `etcdutl hashkv` print. Two members that give the same number for the same revision and the same
// compact revision hold the same data.
//
// The rule (mvcc/hash.go, kvHasher; mvcc/kvstore.go, hashByRev; the same from 3.4 to 3.7):
// CRC-32C over "key" and then over every record's key and value, in order, of the revisions up to
// the wanted one; of those at or below the compact revision only what a reader at the wanted
// revision can still see, so that the number does not depend on how far a compaction got. If no key
// lives at the wanted revision, nothing is left out (but a tombstone at the compact revision).
//
// Three differences to a running server:
//  - Since 3.5.5 a server that has compacted since its start remembers the hash that it computed
//    while it compacted revision C, and answers with it when asked for exactly C; that one covers
//    records that are gone from the backend. After a restart it gives the number given here.
//  - 3.4 before 3.4.27 and 3.5 before 3.5.10 refuse the compact revision itself.
//  - Writes that are in the log only are not covered; a server has applied them.

struct KeySpaceHash {
  std::uint32_t hash = 0;
  std::uint64_t revision = 0;          // the one that was hashed
  std::uint64_t compact_revision = 0;  // that belongs to the hash; 0: none, which etcd prints as -1
  std::uint64_t latest_revision = 0;   // of the backend
  bool compaction_pending = false;     // see RevisionBounds
  std::uint64_t records = 0;           // that were hashed

  bool operator==(const KeySpaceHash&) const = default;
};

struct HashOptions {
  std::uint64_t revision = 0;  // 0: the latest
  // Hash as if everything up to here had been compacted: the only way to compare members that were
  // compacted at different revisions. Not below the backend's own compact revision and not above
  // the hashed one ("revision-compacted", "revision-future"). What no reader can see is then left
  // out in any case.
  std::optional<std::uint64_t> compact_revision;
};

// Computes the hash from one pass, which the caller may also use for something else. Of the records
// up to the compact revision, each takes 8 bytes of memory, and each key 35.
class KeySpaceHasher {
 public:
  static Result<KeySpaceHasher> For(const bolt::Database& database, const HashOptions& options);

  // Takes all records in order, with their `raw_crc`. Returns false once it needs no more.
  bool Add(const KeyOutline& record);
  Result<KeySpaceHash> Finish(const bolt::Database& database) const;

 private:
  struct OldRecord {
    std::uint32_t crc = 0;
    std::uint32_t size = 0;
  };

  KeySpaceHash result_;  // with the hash and the number of only the newer records
  std::uint64_t newer_bytes_ = 0;
  bool always_leaves_out_ = false;
  bool ends_with_put_ = false;  // which proves that a key is live
  std::deque<OldRecord> old_;
  std::vector<bool> is_visible_;  // to a reader at the hashed revision, for each of these
  KeyTable last_;                 // the position of each key's newest visible record
  bool is_full_ = false;
};

// Errors: those of ForEachKeyRecord and ChooseRevision (key_record.h); "too-many-keys" (kRefused).
Result<KeySpaceHash> HashKeySpace(const bolt::Database& database, const HashOptions& options = {});

// What a backend or a snapshot file is worth at a glance: the numbers of `etcdutl snapshot status`.
//
// A snapshot that `etcdctl snapshot save` wrote is the backend's pages followed by their SHA-256
// (32 bytes); etcd tells it from a bare backend by the file's size
// (etcdutl/snapshot/v3_snapshot.go, hasChecksum).

enum class SnapshotTrailer {
  kAbsent,   // a bare backend; `etcdutl snapshot restore` then wants --skip-hash-check
  kMatches,  // the file is what was saved
  kDiffers,  // the file or its last 32 bytes were changed
};
std::string_view Name(SnapshotTrailer trailer);

// Present when `size`, a file's, says that the last 32 bytes are a SHA-256.
bool HasSnapshotTrailer(std::uint64_t size);
struct SnapshotDigests {
  Sha256Digest stored{};    // the last 32 bytes
  Sha256Digest computed{};  // of all before them
};
// Of a file that has them; `look` gets every piece that was read, and how far that is.
Result<SnapshotDigests> ReadDigests(
    const ReadableFile& file, const std::function<void(ByteView piece, std::uint64_t done)>& look);

struct SnapshotStatus {
  // CRC-32C over every bucket's name and all its keys and values, in order.
  std::uint32_t hash = 0;
  std::uint64_t revision = 0;    // of the last record; 0 without any
  std::uint64_t total_keys = 0;  // "totalKey" of etcdutl 3.5 (and 3.4): records of all buckets
  std::uint64_t live_keys = 0;   // "totalKey" of etcdutl 3.6 and later: keys that are not deleted
  std::uint64_t total_size = 0;  // bytes of the pages in use; the file may be longer
  std::string storage_version;   // "3.6.0"; empty before 3.6
  std::uint64_t file_size = 0;
  SnapshotTrailer trailer = SnapshotTrailer::kAbsent;
  std::optional<Sha256Digest> stored_digest;  // the trailer
  std::optional<Sha256Digest> digest;         // what it should be
  std::optional<bolt::CheckReport> check;     // absent when not asked for
};

struct SnapshotStatusOptions {
  // Every page is checked first; the numbers of a damaged file mean nothing. That also reads the
  // file front to back, which on a slow disk is what takes the time anyway.
  bool check = true;
  std::function<void(std::uint64_t done, std::uint64_t total)> progress;  // of the check
};

// Errors: those of bolt::Database::Open, of bolt::Check ("bolt-too-large") and of the walk
// (key_record.h); "backend-damaged" (kDataDamaged) when the check finds damage: `found` then still
// has what could be read. A trailer that differs is no error here.
Status ReadSnapshotStatus(const ReadableFile& file, const SnapshotStatusOptions& options,
                          SnapshotStatus& found);

}  // namespace rescue::etcd
