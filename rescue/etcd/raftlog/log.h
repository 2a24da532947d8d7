// Reading etcd's write-ahead log: a directory of segment files (FORMAT.md).
//
// ReadLog verifies the whole chain and returns an index of the entries plus an exact description of
// where and how the WAL ends. It never writes. continuation.h continues a WAL at that end.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/raftlog/raft.h"

namespace rescue::raftlog {

// "%016x-%016x.wal": the file's number in the chain and the first entry index that it may hold.
// etcd: wal/util.go, walName.
struct SegmentName {
  std::uint64_t sequence = 0;
  std::uint64_t first_index = 0;
  bool operator==(const SegmentName&) const = default;
};
std::string FormatSegmentName(const SegmentName& name);
// Nothing for any other name, among them "0.tmp" and "*.wal.broken".
std::optional<SegmentName> ParseSegmentName(std::string_view file_name);

struct Segment {
  SegmentName name;
  std::string path;        // in the view
  std::uint64_t size = 0;  // of the file, bytes
  std::uint64_t used = 0;  // end of its last good record
  std::uint64_t records = 0;
  std::optional<FileVersion> version = {};
};

// Where one entry lies. Offsets are absolute in the segment's file. A log has millions of them.
struct EntryRef {
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  std::uint32_t record_offset = 0;  // of the frame's length word
  std::uint32_t data_offset = 0;    // of the entry's data
  std::uint32_t data_size = 0;      // bytes; 0 = no operation
  std::uint32_t segment : 23 = 0;   // in Log::segments
  bool is_routine : 1 = false;      // as ReadOptions::is_routine has said
  EntryType type = EntryType::kNormal;

  bool has_request() const { return type == EntryType::kNormal && data_size > 0; }
};
static_assert(sizeof(EntryRef) == 32);

// A snapshot record: from `index` on, the log can be replayed over the snapshot of that index.
// {0, 0} is written when a log is created. conf_state is there since etcd 3.5.
struct SnapshotMark {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::optional<ConfState> conf_state;
  std::uint32_t segment = 0;
  std::uint64_t offset = 0;  // of the frame's length word
};

// etcdserverpb.Metadata: whose log this is. The same in every segment.
struct Metadata {
  std::uint64_t node_id = 0;
  std::uint64_t cluster_id = 0;
  bool operator==(const Metadata&) const = default;
};

enum class LogEndKind {
  // Only zeros, or the end of the file, after the last record.
  kClean,
  // What etcd cuts off (or overlooks) by itself at its next start: a frame that is longer than the
  // file, a bad record with a 512-byte sector of zeros in it, or leftovers after a zero length
  // word. Nothing valid follows.
  kTorn,
  // The last record is bad in a way that etcd refuses ("crc mismatch", no sector of zeros in it),
  // but nothing valid follows, so it is the end of the log all the same.
  kCorruptLastRecord,
  // Records are lost: valid ones follow the bad one, the damage lies in an earlier segment, a
  // segment is missing or its end destroyed, or the records contradict each other. The log up to
  // the damage is usable.
  kDamaged,
};

// Where the log ends. Everything before `offset` of `segment` is verified.
struct LogEnd {
  LogEndKind kind = LogEndKind::kClean;
  std::uint32_t segment = 0;      // in Log::segments
  std::string path;               // of that segment
  std::uint64_t offset = 0;       // end of the last good record: where the next one goes
  std::uint32_t crc = 0;          // running checksum there
  std::uint64_t file_size = 0;    // of that segment
  std::uint64_t nonzero_end = 0;  // after the last byte that is not zero; == offset: only zeros
  // The segment's head is lost, which happens only when damage hits a fresh segment. The next
  // append writes it again, since etcd may start reading at this segment.
  bool lacks_crc_record = false;
  bool lacks_metadata_record = false;
  // Unless kClean: why the log ends here, as a stable code and as one line with the position.
  // Codes: log-torn-frame, log-torn-record, log-zeroed (zero length word, leftovers after it),
  // log-crc-mismatch, log-record-malformed, log-record-unknown, log-hole, log-segment-missing,
  // log-metadata-conflict.
  std::string code;
  std::string reason;

  // What can still be recognised after the end (kDamaged; otherwise 0). Indexes are those of
  // readable entries in the same segment, 0 = none.
  std::uint64_t records_after_end = 0;
  std::uint64_t first_index_after_end = 0;
  std::uint64_t last_index_after_end = 0;
  std::uint64_t segments_after_end = 0;

  // Bytes that the next append cuts off (0 for kClean).
  std::uint64_t cut_bytes() const { return nonzero_end - offset; }
};

struct Log {
  std::string directory;
  std::vector<Segment> segments;  // every segment file, also those after damage; by sequence
  Metadata metadata;
  Bytes metadata_record;                // the same as it lies there; etcd compares the bytes
  std::optional<HardState> hard_state;  // the last one
  std::vector<SnapshotMark> marks;      // in log order
  // The entries after overrides: consecutive indexes, the newest version of each. They start
  // after a mark when older segments were purged or a snapshot was received.
  std::vector<EntryRef> entries;
  // The committed entries that the member had when it last received a snapshot. etcd ignores them,
  // but they show what was written.
  std::vector<EntryRef> entries_before_gap;
  // Of the last entry that tells: what an append continues. kEtcd34 when there is none.
  WireForm wire_form = WireForm::kEtcd34;
  LogEnd end;
  std::vector<std::string> notes;  // one line each: ignored files, oddities that etcd tolerates

  // What ReadLog needs to go on at `end`. Code that replaces `entries` must reset it.
  struct Resumption {
    std::uint32_t checksum = 0;  // of the last segment's bytes before the end
    std::uint64_t last_committed_entry = 0;
  };
  std::optional<Resumption> resumption;

  // The newest mark that etcd would start from: the highest index that the last hard state has
  // committed; nullptr when there is none. etcd: wal/wal.go, ValidSnapshotEntries.
  const SnapshotMark* newest_mark() const;
  // Index of the last entry, or of newest_mark() when that is higher (a snapshot was received and
  // nothing after it); 0 for a fresh log. The next entry gets last_index() + 1.
  std::uint64_t last_index() const;
  // Term of that entry or mark.
  std::uint64_t last_term() const;
  // True when a state that contains everything up to `index` can be brought to last_index(): every
  // entry in between is there, and `index` is not beyond the log.
  bool CanReplayAfter(std::uint64_t index) const;
  // The entry of that index; nullptr when the log does not hold it.
  const EntryRef* Find(std::uint64_t index) const;
};

struct ReadOptions {
  // Limits against hostile files; beyond them ReadLog fails with "log-too-large" (kRefused).
  // etcd preallocates 64 000 000 bytes, and one record may push a segment past that. EntryRef holds
  // offsets below 4 GiB.
  std::uint64_t max_segment_bytes = std::uint64_t{1} << 30;
  std::uint64_t max_record_bytes = std::uint64_t{256} << 20;
  std::uint64_t max_entries = std::uint64_t{8} << 20;  // 32 bytes of memory each

  // Marks the requests that the caller will not have to read a second time.
  bool (*is_routine)(ByteView request) = nullptr;
  // A result for the same directory. If its records are still there, reading goes on after them.
  const Log* earlier = nullptr;
};

// Reads all segments in `wal_directory`, streaming. Damage does not fail: it ends the log (LogEnd).
// Fails when nothing is usable: "log-missing" (no segment), "log-metadata-missing" (damage before
// the metadata record), both kDataDamaged; "log-too-large"; or the view's own errors.
Result<Log> ReadLog(const FileView& view, std::string_view wal_directory,
                    const ReadOptions& options = {});

// Reads only as far as the first metadata record. Errors: those of ReadLog.
Result<Metadata> ReadMetadata(const FileView& view, std::string_view wal_directory);

// What lies after the end of a corrupt log. etcd cannot read it, but it shows what was written.
struct AfterEnd {
  std::vector<EntryRef> entries;  // those with a valid checksum, ascending; the indexes have gaps
  // From the entry with this index to the last one, no record is missing; 0 without entries.
  std::uint64_t unbroken_from = 0;
  std::optional<HardState> hard_state;  // the last one that is valid
  bool ends_cleanly = false;            // Only valid records and zeros follow the last entry.
};
Result<AfterEnd> FindEntriesAfterEnd(const FileView& view, const Log& log);

// If the unbroken entries continue a state that has applied `index`, they replace the log's own, as
// if its start had been purged. Log::end still tells where etcd stops. Returns whether they did.
bool ResumeAfterEnd(const AfterEnd& after, std::uint64_t index, Log& log);

// Reads entries of a log with their data; keeps the segment's file open between calls. The log and
// the view must outlive it. Fails with "log-changed" when the place no longer holds that entry.
class EntryReader {
 public:
  EntryReader(const FileView& view, const Log& log);
  ~EntryReader();
  Result<Entry> Read(const EntryRef& ref);
  // The data alone, without a copy: good until the next call.
  Result<ByteView> ReadData(const EntryRef& ref);

 private:
  const FileView& view_;
  const Log& log_;
  struct OpenSegment;
  std::unique_ptr<OpenSegment> open_;
};

// A new cluster writes its members first, at term 1. So does a restore, for which these entries
// stand for a whole database: it says so by a snapshot record at the last of them.
bool BeganWithARestore(const Log& log);

}  // namespace rescue::raftlog
