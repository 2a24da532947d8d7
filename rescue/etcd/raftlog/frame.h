// Private to this library: the frames and records of a segment file (FORMAT.md, "Frames").
//
// etcd: wal/encoder.go (encodeFrameSize), wal/decoder.go (decodeFrameSize), walpb/record.proto.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::raftlog {

inline constexpr std::uint64_t kLengthWordBytes = 8;

// wal/wal.go; the numbers are the ones on disk.
enum class RecordType : std::uint8_t {
  kMetadata = 1,
  kEntry = 2,
  kState = 3,
  kCrc = 4,
  kSnapshot = 5,
};

// What a length word says.
struct FrameSize {
  std::uint64_t record = 0;   // bytes of the record
  std::uint64_t padding = 0;  // 0 to 7 bytes after it
  std::uint64_t payload() const { return record + padding; }
  std::uint64_t frame() const { return kLengthWordBytes + payload(); }
};
// As etcd reads it: the low 56 bits are the record's size; the padding counts only when the highest
// bit is set.
FrameSize DecodeLengthWord(std::uint64_t word);
// As etcd writes it: the padding makes the frame a multiple of 8.
std::uint64_t EncodeLengthWord(std::uint64_t record_bytes);

struct Record {
  std::uint64_t type = 0;  // a RecordType, or something unknown
  std::uint32_t crc = 0;
  ByteView data;                  // into the decoded bytes
  std::uint64_t data_offset = 0;  // in them
};
Result<Record> DecodeRecord(ByteView bytes);

// Writes frames one after the other, with the running checksum.
class RecordWriter {
 public:
  explicit RecordWriter(std::uint32_t crc) : crc_(crc) {}

  void Write(RecordType type, ByteView data);
  // The record that carries the running checksum into a new segment.
  void WriteCrc();

  std::uint32_t crc() const { return crc_; }
  const Bytes& bytes() const { return bytes_; }
  Bytes Take() { return std::exchange(bytes_, {}); }

 private:
  std::uint32_t crc_;
  Bytes bytes_;
};

Bytes EncodeMetadata(const Metadata& metadata);
Result<Metadata> DecodeMetadata(ByteView bytes);
// walpb.Snapshot; segment and offset are not part of it.
Bytes EncodeSnapshotMark(const SnapshotMark& mark);
Result<SnapshotMark> DecodeSnapshotMark(ByteView bytes);

// Private to this library: walks through the frames of one segment file with a bounded buffer.

enum class FrameKind {
  kFrame,      // a whole frame; what is in it is not checked yet
  kZeroWord,   // preallocated space: the end of the segment
  kEndOfFile,  // the end of the segment, too
  kCutShort,   // a length word that is cut, or reaches past the end of the file
};

struct Frame {
  FrameKind kind = FrameKind::kEndOfFile;
  std::uint64_t offset = 0;  // of the length word
  FrameSize size;            // kFrame and a whole kCutShort only
  ByteView payload;          // record and padding; valid until the next call
  ByteView record() const { return payload.first(static_cast<std::size_t>(size.record)); }
};

class FrameReader {
 public:
  explicit FrameReader(const ReadableFile& file) : file_(file) {}

  // The frame at `offset`. Fails with "log-too-large" for a record that lies in the file but is
  // larger than `max_record_bytes`.
  Result<Frame> Read(std::uint64_t offset, std::uint64_t max_record_bytes);
  // Up to `count` bytes at `offset`, fewer only at the end of the file; valid until the next call.
  Result<ByteView> Peek(std::uint64_t offset, std::uint64_t count);

  std::uint64_t file_size() const { return file_.size(); }

 private:
  Status MoveWindow(std::uint64_t start, std::uint64_t end, std::uint64_t needed_end);

  const ReadableFile& file_;
  Bytes buffer_;
  std::uint64_t buffered_ = 0;  // valid bytes at the start of the buffer
  std::uint64_t buffer_offset_ = 0;
};

// `outline` is the entry in `record`, which is stored in `frame`.
EntryRef LocateEntry(std::uint32_t segment, const Frame& frame, const Record& record,
                     const EntryOutline& outline);

// Behind the last byte of the file that is not zero, but not less than `from`. The caller may know
// that only zeros come after `until`.
Result<std::uint64_t> FindNonzeroEnd(const ReadableFile& file, std::uint64_t from,
                                     std::uint64_t until = ~std::uint64_t{0});

// What etcd takes for a torn write: a part of the payload that lies in one 512-byte sector of the
// file is all zeros. etcd: wal/decoder.go, isTornEntry.
bool HasZeroSector(const Frame& frame);

// Records after the end of a log.
struct RecordsAfterEnd {
  std::uint64_t count = 0;
  std::uint64_t first_index = 0;  // of the entries among them, 0 = none
  std::uint64_t last_index = 0;
  bool gave_up = false;  // too many places that only look like frames: no file of etcd's
};
// Looks for frames between `from` and `end` that are exactly what etcd writes: length word,
// padding, record fields and payload all canonical. Such frames start at multiples of 8, because
// every frame is one. Nothing random looks like that, so no checksum is needed to tell that
// records were lost.
Result<RecordsAfterEnd> FindRecordsBehind(FrameReader& reader, std::uint64_t from,
                                          std::uint64_t end, std::uint64_t max_record_bytes);

}  // namespace rescue::raftlog
