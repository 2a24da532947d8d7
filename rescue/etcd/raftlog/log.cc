#include "rescue/etcd/raftlog/log.h"

#include "rescue/etcd/raftlog/frame.h"

namespace rescue::raftlog {
namespace {

constexpr std::string_view kSuffix = ".wal";

std::unexpected<Error> LogChanged(std::string_view path, const EntryRef& ref) {
  return Fail(ErrorKind::kDataDamaged, "log-changed",
              fmt::format("read entry {} at offset {} of {}: the entry is no longer at this offset",
                          ref.index, ref.record_offset, Printable(path)),
              "the file changed after it was inspected; stop etcd and run the command again");
}

}  // namespace

std::string FormatSegmentName(const SegmentName& name) {
  return fmt::format("{:016x}-{:016x}{}", name.sequence, name.first_index, kSuffix);
}

std::optional<SegmentName> ParseSegmentName(std::string_view file_name) {
  if (file_name.size() != 33 + kSuffix.size()) return std::nullopt;
  const SegmentName name{ParseHex16(file_name.substr(0, 16)).value_or(0),
                         ParseHex16(file_name.substr(17, 16)).value_or(0)};
  return FormatSegmentName(name) == file_name ? std::optional(name) : std::nullopt;
}

const SnapshotMark* Log::newest_mark() const {
  const std::uint64_t commit = hard_state ? hard_state->commit : 0;
  const SnapshotMark* newest = nullptr;
  for (const SnapshotMark& mark : marks) {
    if (mark.index <= commit && (newest == nullptr || mark.index >= newest->index)) newest = &mark;
  }
  return newest;
}

std::uint64_t Log::last_index() const {
  const std::uint64_t last = entries.empty() ? 0 : entries.back().index;
  const SnapshotMark* mark = newest_mark();
  return mark != nullptr && mark->index > last ? mark->index : last;
}

std::uint64_t Log::last_term() const {
  const SnapshotMark* mark = newest_mark();
  if (!entries.empty() && (mark == nullptr || mark->index <= entries.back().index)) {
    return entries.back().term;
  }
  return mark == nullptr ? 0 : mark->term;
}

bool Log::CanReplayAfter(std::uint64_t index) const {
  if (index > last_index()) return false;
  return index == last_index() || Find(index + 1) != nullptr;
}

const EntryRef* Log::Find(std::uint64_t index) const {
  if (entries.empty() || index < entries.front().index || index > entries.back().index) {
    return nullptr;
  }
  return &entries[static_cast<std::size_t>(index - entries.front().index)];
}

struct EntryReader::OpenSegment {
  OpenSegment(std::uint32_t number_in_log, std::unique_ptr<ReadableFile> opened)
      : number(number_in_log), file(std::move(opened)), frames(*file) {}
  std::uint32_t number;
  std::unique_ptr<ReadableFile> file;
  FrameReader frames;
};

EntryReader::EntryReader(const FileView& view, const Log& log) : view_(view), log_(log) {}
EntryReader::~EntryReader() = default;

Result<Entry> EntryReader::Read(const EntryRef& ref) {
  ASSIGN_OR_RETURN(const ByteView data, ReadData(ref));
  return Entry{ref.term, ref.index, ref.type, ToBytes(data)};
}

Result<ByteView> EntryReader::ReadData(const EntryRef& ref) {
  if (ref.segment >= log_.segments.size()) return LogChanged("the WAL", ref);
  const std::string& path = log_.segments[ref.segment].path;
  if (!open_ || open_->number != ref.segment) {
    ASSIGN_OR_RETURN(auto file, view_.Open(path));
    open_ = std::make_unique<OpenSegment>(ref.segment, std::move(file));
  }
  // Sized when the log was read, so a file that changed since cannot ask for more memory.
  const std::uint64_t size = ref.data_offset + ref.data_size - ref.record_offset;
  // The whole record in one read, also if the caller goes backwards.
  constexpr std::uint64_t kLongestPadding = 7;
  RETURN_IF_ERROR(open_->frames.Peek(ref.record_offset, size + kLongestPadding));
  ASSIGN_OR_RETURN(const Frame frame, open_->frames.Read(ref.record_offset, size + kMiB));
  if (frame.kind != FrameKind::kFrame) return LogChanged(path, ref);
  const auto record = DecodeRecord(frame.record());
  if (!record || record->type != static_cast<std::uint64_t>(RecordType::kEntry)) {
    return LogChanged(path, ref);
  }
  const auto entry = DecodeEntryOutline(record->data);
  if (!entry || entry->index != ref.index || entry->term != ref.term || entry->type != ref.type ||
      entry->data_size != ref.data_size) {
    return LogChanged(path, ref);
  }
  return record->data.subspan(entry->data_offset, entry->data_size);
}

bool BeganWithARestore(const Log& log) {
  std::uint64_t members = 0;
  for (const auto& entry : log.entries) {
    if (entry.term != 1 || entry.type != EntryType::kConfChange) break;
    members = entry.index;
  }
  return std::ranges::any_of(
      log.marks, [&](const SnapshotMark& mark) { return mark.index > 0 && mark.index <= members; });
}

}  // namespace rescue::raftlog
