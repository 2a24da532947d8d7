#include "rescue/etcd/raftlog/continuation.h"

#include "rescue/common/base/checksum.h"
#include "rescue/etcd/raftlog/frame.h"

namespace rescue::raftlog {
namespace {

constexpr std::uint64_t kLargestMark = 64 * kKiB;  // a configuration of a thousand members
constexpr std::size_t kPiece = 1 << 20;            // of a log that is written as a stream

std::unexpected<Error> Refuse(const std::string& code, std::string message) {
  return Fail(ErrorKind::kRefused, code, "append to the WAL: " + std::move(message),
              "this is a bug in etcd-rescue, not a problem with the data; please report it");
}

// What Entries and hard state must fulfil after (`last_index`, `last_term`).
Status CheckFollows(std::uint64_t last_index, std::uint64_t last_term,
                    std::span<const Entry> entries, const HardState& hard_state) {
  for (const Entry& entry : entries) {
    if (entry.index != last_index + 1 || entry.term < last_term) {
      return Refuse("append-not-consecutive",
                    fmt::format("entry {} of term {} cannot follow entry {} of term {}",
                                entry.index, entry.term, last_index, last_term));
    }
    last_index = entry.index;
    last_term = entry.term;
  }
  if (hard_state.commit > last_index) {
    return Refuse(
        "append-commit-beyond-log",
        fmt::format("commit index {} is beyond the last entry, {}", hard_state.commit, last_index));
  }
  return {};
}

// etcd writes no empty hard state. wal/wal.go, saveState.
void WriteState(RecordWriter& writer, const HardState& state) {
  if (state != HardState{}) writer.Write(RecordType::kState, EncodeHardState(state));
}

// What every segment starts with. wal/wal.go, cut.
void WriteMissingHead(RecordWriter& writer, const Log& log) {
  if (log.end.lacks_crc_record) writer.WriteCrc();
  if (!log.end.lacks_metadata_record) return;
  writer.Write(RecordType::kMetadata, log.metadata_record);
  if (log.hard_state) WriteState(writer, *log.hard_state);
}

struct Position {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
};

// Behind which entry the new ones go.
Result<Position> AppendPosition(const Log& log, std::span<const Entry> entries,
                                const AppendOptions& options) {
  if (!options.keep_through || *options.keep_through == log.last_index()) {
    return Position{log.last_index(), log.last_term()};
  }
  const std::uint64_t index = *options.keep_through;
  if (entries.empty() || index > log.last_index()) {
    return Refuse(
        "append-replaces-nothing",
        fmt::format("there are no new entries to replace the entries after index {}", index));
  }
  if (const EntryRef* entry = log.Find(index)) return Position{index, entry->term};
  const SnapshotMark* mark = log.newest_mark();
  if (mark != nullptr && mark->index == index) return Position{index, mark->term};
  return Refuse("append-not-consecutive", fmt::format("entry {} not found", index));
}

// The four bytes that lead a CRC-32C from one value to another: its register, run backwards from
// there.
std::uint32_t BytesBetween(std::uint32_t from, std::uint32_t to) {
  constexpr std::uint32_t kPolynomial = 0x82F63B78;
  constexpr std::uint32_t kHighest = 0x80000000;
  std::uint32_t state = ~to;
  for (int bit = 0; bit < 32; ++bit) {
    state = (state & kHighest) != 0 ? ((state ^ kPolynomial) << 1) | 1 : state << 1;
  }
  return state ^ ~from;
}

// Sets the last bytes of `data` so that it can stand in the place of `old`. Of two texts of the same
// length that have the same checksum after one start, neither can be told from the other after any.
void Balance(Bytes& data, ByteView old) {
  const ByteView rest = ByteView(data).first(data.size() - kFreeBytes);
  const ul32 free(BytesBetween(Crc32c(0, rest), Crc32c(0, old)));
  std::ranges::copy(BytesOf(free), data.end() - kFreeBytes);
}

// A snapshot record of {0, 0} in the place of another one: both fields are left out, and a field
// that no etcd knows (15) fills the room. Empty: no room.
Bytes VoidMark(ByteView old) {
  constexpr std::byte kFixed32{15 << 3 | 5};
  constexpr std::byte kBytes{15 << 3 | 2};
  if (old.size() < 1 + kFreeBytes || old.size() > 2 + 127) return {};
  Bytes data(old.size());
  data[0] = old.size() == 1 + kFreeBytes ? kFixed32 : kBytes;
  if (data[0] == kBytes) data[1] = static_cast<std::byte>(old.size() - 2);
  Balance(data, old);
  return data;
}

}  // namespace

Result<edit::Edit> PlanOtherData(const FileView& view, const Log& log, const EntryRef& entry,
                                 Bytes data) {
  if (data.size() != entry.data_size || data.size() < kFreeBytes) {
    return Refuse("append-other-length",
                  fmt::format("entry {} has {} bytes, but its replacement has {}", entry.index,
                              entry.data_size, data.size()));
  }
  EntryReader reader(view, log);
  ASSIGN_OR_RETURN(const Entry old, reader.Read(entry));
  Balance(data, old.data);
  return edit::WriteRange{log.segments[entry.segment].path, entry.data_offset, std::move(data)};
}

Result<edit::EditList> PlanVoidMarks(const FileView& view, const Log& log) {
  edit::EditList edits;
  for (const SnapshotMark& mark : log.marks) {
    if (mark.index == 0) continue;
    const std::string& path = log.segments[mark.segment].path;
    ASSIGN_OR_RETURN(const auto file, view.Open(path));
    FrameReader reader(*file);
    ASSIGN_OR_RETURN(const Frame frame, reader.Read(mark.offset, kLargestMark));
    ASSIGN_OR_RETURN(const Record record, DecodeRecord(frame.record()));
    Bytes data = VoidMark(record.data);
    if (data.empty()) continue;
    edits.push_back(edit::WriteRange{path, mark.offset + kLengthWordBytes + record.data_offset,
                                     std::move(data)});
  }
  return edits;
}

Result<AppendPlan> PlanAppend(const Log& log, std::span<const Entry> entries,
                              const HardState& hard_state, const AppendOptions& options) {
  if (log.end.kind == LogEndKind::kDamaged) {
    return Fail(ErrorKind::kRefused, "append-damaged-log",
                "cannot append to a corrupt WAL: " + log.end.reason, "use the restore strategy");
  }
  ASSIGN_OR_RETURN(const Position position, AppendPosition(log, entries, options));
  RETURN_IF_ERROR(CheckFollows(position.index, position.term, entries, hard_state));
  RecordWriter writer(log.end.crc);
  WriteMissingHead(writer, log);
  for (const Entry& entry : entries) {
    writer.Write(RecordType::kEntry, EncodeEntry(entry, log.wire_form));
  }
  WriteState(writer, hard_state);
  if (options.mark) writer.Write(RecordType::kSnapshot, EncodeSnapshotMark(*options.mark));

  AppendPlan plan;
  plan.offset = log.end.offset;
  plan.cut_bytes = log.end.cut_bytes();
  plan.crc = writer.crc();
  Bytes bytes = writer.Take();
  plan.appended_bytes = bytes.size();
  // In the same write as the records: what was left behind the end must never look like their
  // continuation.
  bytes.resize(std::max<std::size_t>(bytes.size(), static_cast<std::size_t>(plan.cut_bytes)),
               std::byte{0});
  // A file that was cut at any byte may have a few left behind the new end: too few for the length
  // word of zeros that says so, which etcd would take for a torn record.
  const std::uint64_t end = plan.offset + plan.appended_bytes;
  if (!bytes.empty() && end < log.end.file_size && log.end.file_size - end < kLengthWordBytes) {
    bytes.resize(static_cast<std::size_t>(plan.appended_bytes + kLengthWordBytes));
  }
  if (!bytes.empty()) {
    plan.edits.push_back(edit::WriteRange{log.end.path, plan.offset, std::move(bytes)});
  }
  return plan;
}

Result<Bytes> EncodeFreshLog(const FreshLog& log) {
  Bytes bytes;
  RETURN_IF_ERROR(StreamFreshLog(log, {}, [&](ByteView piece) {
    Append(bytes, piece);
    return Status();
  }));
  return bytes;
}

Status StreamFreshLog(const FreshLog& log, const NextEntry& next, const TakeBytes& take) {
  RecordWriter writer(0);
  writer.WriteCrc();
  writer.Write(RecordType::kMetadata, EncodeMetadata(log.metadata));
  writer.Write(RecordType::kSnapshot, EncodeSnapshotMark({}));
  if (log.first_state) WriteState(writer, *log.first_state);
  if (log.mark) writer.Write(RecordType::kSnapshot, EncodeSnapshotMark(*log.mark));

  Position last;
  if (log.mark) last = {log.mark->index, log.mark->term};
  const auto write = [&](const Entry& entry) -> Status {
    RETURN_IF_ERROR(CheckFollows(last.index, last.term, {&entry, 1}, {}));
    last = {entry.index, entry.term};
    writer.Write(RecordType::kEntry, EncodeEntry(entry, log.wire_form));
    return writer.bytes().size() < kPiece ? Status() : take(writer.Take());
  };
  for (const Entry& entry : log.entries) RETURN_IF_ERROR(write(entry));
  while (next) {
    ASSIGN_OR_RETURN(const std::optional<Entry> entry, next());
    if (!entry) break;
    RETURN_IF_ERROR(write(*entry));
  }
  const HardState state = log.last_state.value_or(HardState{});
  RETURN_IF_ERROR(CheckFollows(last.index, last.term, {}, state));
  WriteState(writer, state);
  return take(writer.Take());
}

}  // namespace rescue::raftlog
