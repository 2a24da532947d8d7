// A copy of a database without its history: what etcd's compaction at the newest revision, followed
// by defragmentation, would leave.
//
// One pass finds the records to keep, and a second one reads and copies only those. Memory grows with the number of
// keys (key_table.h), and not with the history.
#pragma once

#include "rescue/etcd/bolt/file_writer.h"
#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/etcd/mvcc/key_prefix.h"
#include "rescue/etcd/mvcc/key_table.h"

namespace rescue::etcd {

// The records of bucket "key" that a compaction keeps:
//  - the current revision of each key;
//  - the tombstones of the newest revision, which a watcher that starts there must still receive;
//  - the record before a revision bump, which shows where the bump started (Backend::raised_from).
struct LiveRecords {
  // A record from which the copy can go on reading, so that it can skip the history before it.
  struct Bookmark {
    std::uint64_t position = 0;
    Revision revision;
  };

  std::vector<Bookmark> bookmarks;  // ascending
  std::vector<std::uint64_t> kept;  // position and size of each, ascending
  std::uint64_t records = 0;        // kept or not
  std::uint64_t bytes = 0;          // of all records
  std::uint64_t kept_bytes = 0;
  std::vector<PrefixUsage> prefixes;  // the largest first
};

class LiveRecordFinder {
 public:
  // `within` limits LiveRecords::prefixes, as in PrefixTable.
  explicit LiveRecordFinder(std::string within = {}) : prefixes_(std::move(within)) {}

  // Records must come in the order of their revisions. Error: "too-many-keys" (kRefused).
  Status Add(const KeyRecord& record);
  // Adds all records of a database. Further errors: those of reading, and "bad-key-record".
  Status AddAll(const bolt::Database& database);
  LiveRecords Finish();

 private:
  // A record that waits until enough others belong to the same shard of the table.
  struct Pending {
    KeyTable::Fingerprint key;
    std::uint64_t packed = 0;
    PrefixUsage* row = nullptr;
  };

  static constexpr std::size_t kRecordsPerBatch = 512;  // 4 MiB for all shards
  using Batch = std::vector<Pending>;

  bool is_full() const;
  inline void Queue(const KeyOutline& record);
  // These make each record the current one of its key.
  void SettleAll(Batch& batch);
  void Settle(const Pending& record);

  std::vector<Batch> pending_ = std::vector<Batch>(KeyTable::kShards);
  KeyTable current_;
  PrefixTable prefixes_;
  LiveRecords found_;
  std::uint64_t revision_ = 0;                // of the previous record
  std::uint64_t previous_ = KeyTable::kNone;  // that record, as in LiveRecords::kept
};

Result<LiveRecords> FindLiveRecords(const bolt::Database& database);

// Returns the exact size of the file that WriteCompactedCopy writes.
Result<std::uint64_t> CompactedSize(const bolt::Database& database, const LiveRecords& live);

// Writes every bucket as it is, but of bucket "key" only the live records. The caller marks the
// database as compacted. Returns the checksum that CheckCompactedCopy needs. Errors: those of
// reading and of the sink; "plan-stale" (kRefused) if `live` was found in another database.
Result<std::uint32_t> WriteCompactedCopy(const bolt::Database& database, const LiveRecords& live,
                                         bolt::FileWriter::Sink sink);

// Reads a copy back: every page must be valid, and it must hold exactly what was copied.
Status CheckCompactedCopy(const ReadableFile& copy, std::uint32_t checksum);

}  // namespace rescue::etcd
