#include "rescue/etcd/raftlog/frame.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/file_holes.h"
#include "rescue/common/base/proto.h"

namespace rescue::raftlog {
namespace {

constexpr std::uint64_t kSizeMask = (std::uint64_t{1} << 56) - 1;
constexpr std::uint64_t kPaddingFlag = std::uint64_t{1} << 63;

// A frame as etcd writes it; a record without `data` lacks the field.
void AppendFrame(Bytes& to, std::uint64_t type, std::uint32_t crc, std::optional<ByteView> data) {
  std::string record;
  ProtoWriter writer(record);
  writer.add_uint64(1, type);
  writer.add_uint32(2, crc);
  if (data) writer.add_bytes(3, ProtoView(*data));
  const ul64 word = EncodeLengthWord(record.size());
  Append(to, BytesOf(word));
  Append(to, AsBytes(record));
  to.resize((to.size() + 7) / 8 * 8, std::byte{0});
}

constexpr std::uint64_t kWindowBytes = 128 * kKiB;
constexpr std::uint64_t kSectorBytes = 512;  // wal/decoder.go, minSectorSize

std::uint64_t LoadWord(ByteView bytes) { return ByteReader(bytes).Read<ul64>()->Get(); }

// True when decoding and encoding again gives the same bytes.
template <typename T>
bool IsCanonical(ByteView data, Result<T> (*decode)(ByteView), Bytes (*encode)(const T&)) {
  const auto value = decode(data);
  return value && Equal(encode(*value), data);
}

bool HasCanonicalData(const Record& record) {
  switch (static_cast<RecordType>(record.type)) {
    case RecordType::kMetadata:
      return IsCanonical(record.data, DecodeMetadata, EncodeMetadata);
    case RecordType::kState:
      return IsCanonical(record.data, DecodeHardState, EncodeHardState);
    case RecordType::kSnapshot:
      return IsCanonical(record.data, DecodeSnapshotMark, EncodeSnapshotMark);
    case RecordType::kCrc:
      return record.data.empty();
    case RecordType::kEntry: {
      const auto outline = DecodeEntryOutline(record.data);
      return outline && outline->index != 0 &&
             Equal(EncodeEntry(*DecodeEntry(record.data), outline->form), record.data);
    }
  }
  return false;
}

// Whether the frame is one that etcd writes; counts it when it is.
bool CountIfCanonical(const Frame& frame, RecordsAfterEnd& after) {
  const auto record = DecodeRecord(frame.record());
  if (!record || record->type > static_cast<std::uint64_t>(RecordType::kSnapshot)) return false;
  const bool is_crc = record->type == static_cast<std::uint64_t>(RecordType::kCrc);
  Bytes again;
  AppendFrame(again, record->type, record->crc,
              is_crc ? std::nullopt : std::optional(record->data));
  if (!Equal(ByteView(again).subspan(kLengthWordBytes), frame.payload)) return false;
  if (!HasCanonicalData(*record)) return false;
  if (record->type == static_cast<std::uint64_t>(RecordType::kEntry)) {
    after.last_index = DecodeEntryOutline(record->data)->index;
    if (after.first_index == 0) after.first_index = after.last_index;
  }
  ++after.count;
  return true;
}

}  // namespace

FrameSize DecodeLengthWord(std::uint64_t word) {
  return {word & kSizeMask, (word & kPaddingFlag) != 0 ? (word >> 56) & 7 : 0};
}

std::uint64_t EncodeLengthWord(std::uint64_t record_bytes) {
  const std::uint64_t padding = (8 - record_bytes % 8) % 8;
  return padding == 0 ? record_bytes : record_bytes | kPaddingFlag | (padding << 56);
}

Result<Record> DecodeRecord(ByteView bytes) {
  Record record;
  RETURN_IF_ERROR(ReadMessage(bytes, "WAL record", Field{1, record.type}, Field{2, record.crc},
                              Field{3, record.data}));
  record.data_offset = OffsetIn(bytes, record.data);
  return record;
}

void RecordWriter::Write(RecordType type, ByteView data) {
  crc_ = Crc32c(crc_, data);
  AppendFrame(bytes_, static_cast<std::uint64_t>(type), crc_, data);
}

void RecordWriter::WriteCrc() {
  AppendFrame(bytes_, static_cast<std::uint64_t>(RecordType::kCrc), crc_, std::nullopt);
}

auto FieldsOf(MaybeConst<Metadata> auto& metadata) {
  return std::tuple{Field{1, metadata.node_id}, Field{2, metadata.cluster_id}};
}

Bytes EncodeMetadata(const Metadata& metadata) { return Encode(metadata); }
Result<Metadata> DecodeMetadata(ByteView bytes) { return Decode<Metadata>(bytes, "WAL metadata"); }

Bytes EncodeSnapshotMark(const SnapshotMark& mark) {
  std::string encoded;
  ProtoWriter writer(encoded);
  AddValue(writer, 1, mark.index);
  AddValue(writer, 2, mark.term);
  if (mark.conf_state) AddValue(writer, 3, EncodeConfState(*mark.conf_state));
  return EncodedBytes(encoded);
}

Result<SnapshotMark> DecodeSnapshotMark(ByteView bytes) {
  SnapshotMark mark;
  std::optional<ByteView> conf_state;
  RETURN_IF_ERROR(ReadMessage(bytes, "snapshot record", Field{1, mark.index}, Field{2, mark.term},
                              Field{3, conf_state}));
  if (conf_state) {
    ASSIGN_OR_RETURN(mark.conf_state, DecodeConfState(*conf_state));
  }
  return mark;
}

// The bytes that the old window and the new one share are not read again.
Status FrameReader::MoveWindow(std::uint64_t start, std::uint64_t end, std::uint64_t needed_end) {
  std::uint64_t shared = std::max(start, buffer_offset_);
  std::uint64_t shared_end = std::min(end, buffer_offset_ + std::exchange(buffered_, 0));
  if (buffer_.size() < end - start) buffer_.resize(end - start);
  if (shared < shared_end) {
    std::memmove(&buffer_[shared - start], &buffer_[shared - buffer_offset_], shared_end - shared);
  } else {
    shared = shared_end = start;
  }
  buffer_offset_ = start;
  for (const auto& [from, until] : {std::pair(start, shared), std::pair(shared_end, end)}) {
    if (from == until) continue;
    ASSIGN_OR_RETURN(const std::size_t got,
                     file_.ReadAt(from, std::span(buffer_).subspan(from - start, until - from)));
    if (from + got == until) continue;
    end = from + got;
    if (end >= needed_end) break;
    return Fail(ErrorKind::kOther, "io",
                fmt::format("read {} bytes at offset {}: short read of {}", until - from, from,
                            Plural(got, "# byte", "# bytes")),
                "the file changed while it was being read; stop etcd first");
  }
  buffered_ = end - start;
  return {};
}

Result<ByteView> FrameReader::Peek(std::uint64_t offset, std::uint64_t count) {
  if (offset >= file_.size()) return ByteView();
  count = std::min(count, file_.size() - offset);
  if (offset < buffer_offset_ || offset + count > buffer_offset_ + buffered_) {
    // A reader that goes back record by record needs the bytes before this one next.
    const bool goes_back = offset < buffer_offset_;
    const std::uint64_t start = goes_back ? offset - std::min(offset, kWindowBytes) : offset;
    const std::uint64_t end = offset + count + (goes_back ? 0 : kWindowBytes);
    RETURN_IF_ERROR(MoveWindow(start, std::min(end, file_.size()), offset + count));
  }
  return ByteView(buffer_).subspan(static_cast<std::size_t>(offset - buffer_offset_),
                                   static_cast<std::size_t>(count));
}

Result<Frame> FrameReader::Read(std::uint64_t offset, std::uint64_t max_record_bytes) {
  Frame frame;
  frame.offset = offset;
  ASSIGN_OR_RETURN(const ByteView word_bytes, Peek(offset, kLengthWordBytes));
  if (word_bytes.empty()) return frame;
  if (word_bytes.size() < kLengthWordBytes) {
    frame.kind = FrameKind::kCutShort;
    return frame;
  }
  const std::uint64_t word = LoadWord(word_bytes);
  if (word == 0) {
    frame.kind = FrameKind::kZeroWord;
    return frame;
  }
  frame.size = DecodeLengthWord(word);
  if (frame.size.payload() > file_.size() - offset - kLengthWordBytes) {
    frame.kind = FrameKind::kCutShort;
    return frame;
  }
  if (frame.size.record > max_record_bytes) {
    return Fail(ErrorKind::kRefused, "log-too-large",
                fmt::format("the record of {} at offset {} exceeds the limit of {}",
                            FormatSize(frame.size.record), offset, FormatSize(max_record_bytes)),
                "etcd does not write records of this size; check where the file came from");
  }
  ASSIGN_OR_RETURN(frame.payload, Peek(offset + kLengthWordBytes, frame.size.payload()));
  frame.kind = FrameKind::kFrame;
  return frame;
}

EntryRef LocateEntry(std::uint32_t segment, const Frame& frame, const Record& record,
                     const EntryOutline& outline) {
  EntryRef ref;
  ref.term = outline.term;
  ref.index = outline.index;
  ref.type = outline.type;
  ref.segment = segment & 0x7f'ffffU;
  ref.record_offset = static_cast<std::uint32_t>(frame.offset);
  ref.data_offset = static_cast<std::uint32_t>(frame.offset + kLengthWordBytes +
                                               record.data_offset + outline.data_offset);
  ref.data_size = static_cast<std::uint32_t>(outline.data_size);
  return ref;
}

Result<std::uint64_t> FindNonzeroEnd(const ReadableFile& file, std::uint64_t from,
                                     std::uint64_t until) {
  std::uint64_t end = std::min(FindTrailingHole(file, from), until);
  if (end > from) file.WillRead({from, end - from});
  ReadBuffer buffer(kWindowBytes);
  while (end > from) {
    const std::uint64_t count = std::min(kWindowBytes, end - from);
    const auto chunk = buffer.bytes().first(static_cast<std::size_t>(count));
    ASSIGN_OR_RETURN(const std::size_t got, file.ReadAt(end - count, chunk));
    if (got != chunk.size()) {
      return Fail(ErrorKind::kOther, "io",
                  fmt::format("read {} bytes at offset {}: short read of {}", count, end - count,
                              Plural(got, "# byte", "# bytes")));
    }
    if (!IsZero(chunk)) {
      const auto last = std::find_if(chunk.rbegin(), chunk.rend(),
                                     [](std::byte byte) { return byte != std::byte{0}; });
      return end - static_cast<std::uint64_t>(last - chunk.rbegin());
    }
    end -= count;
  }
  return from;
}

bool HasZeroSector(const Frame& frame) {
  std::uint64_t position = frame.offset + kLengthWordBytes;
  ByteView rest = frame.payload;
  while (!rest.empty()) {
    const std::size_t count = std::min<std::size_t>(
        rest.size(), static_cast<std::size_t>(kSectorBytes - position % kSectorBytes));
    if (IsZero(rest.first(count))) return true;
    rest = rest.subspan(count);
    position += count;
  }
  return false;
}

Result<RecordsAfterEnd> FindRecordsBehind(FrameReader& reader, std::uint64_t from,
                                          std::uint64_t end, std::uint64_t max_record_bytes) {
  RecordsAfterEnd after;
  std::uint64_t offset = (from + 7) / 8 * 8;
  // Every frame that is one is looked at once. A hostile file can make frames of any length seem to
  // start at every place, and each would be fetched: that must not take the square of the size.
  std::uint64_t budget = 4 * (reader.file_size() - std::min(from, reader.file_size())) + 64 * kMiB;
  while (offset < end) {
    ASSIGN_OR_RETURN(const ByteView start, reader.Peek(offset, kLengthWordBytes + 2));
    if (start.size() < kLengthWordBytes + 2) break;
    const std::uint64_t word = LoadWord(start);
    const FrameSize size = DecodeLengthWord(word);
    // Looked at before the whole frame is fetched: most places fail here.
    const bool plausible = size.record >= 4 && EncodeLengthWord(size.record) == word &&
                           start[kLengthWordBytes] == std::byte{0x08} &&
                           size.record <= max_record_bytes &&
                           size.frame() <= reader.file_size() - offset;
    if (plausible) {
      if (size.frame() > budget) {
        after.gave_up = true;
        break;
      }
      budget -= size.frame();
      ASSIGN_OR_RETURN(const Frame frame, reader.Read(offset, max_record_bytes));
      if (CountIfCanonical(frame, after)) {
        offset += frame.size.frame();
        continue;
      }
    }
    offset += 8;
  }
  return after;
}

}  // namespace rescue::raftlog
