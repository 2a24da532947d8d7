#include "rescue/common/base/checksum.h"
#include "rescue/etcd/raftlog/frame.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::raftlog {
namespace {

// Each record stores the running checksum. So a record can be verified by the one before it, even
// if that one's data is corrupt.
class SegmentSearch {
 public:
  SegmentSearch(const ReadableFile& file, std::uint32_t segment, std::vector<EntryRef>& entries)
      : file_(file), frames_(file), segment_(segment), entries_(entries) {}

  Status SearchFrom(std::uint64_t offset) {
    std::optional<std::uint32_t> crc;  // of the record that ends at `offset`
    ASSIGN_OR_RETURN(const std::uint64_t end, FindNonzeroEnd(file_, offset));
    // A hostile file can make a long frame seem to start at every offset.
    std::uint64_t budget = 4 * file_.size();
    while (offset < end) {
      ASSIGN_OR_RETURN(const auto frame, ReadPlausibleFrame(offset, budget));
      const auto record = frame ? DecodeRecord(frame->record()) : Result<Record>(Record());
      if (!frame || !record) {
        offset += kLengthWordBytes;
        crc.reset();
        continue;
      }
      const bool is_valid = crc && Crc32c(*crc, record->data) == record->crc;
      if (is_valid && record->type == static_cast<std::uint64_t>(RecordType::kEntry)) {
        AddEntry(*frame, *record);
      }
      crc = record->crc;
      offset += frame->size.frame();
    }
    return {};
  }

 private:
  Result<std::optional<Frame>> ReadPlausibleFrame(std::uint64_t offset, std::uint64_t& budget) {
    constexpr std::size_t kRecordStart = 3;  // Record{type = 1, crc = 2}, up to the second tag
    ASSIGN_OR_RETURN(const ByteView start, frames_.Peek(offset, kLengthWordBytes + kRecordStart));
    if (start.size() < kLengthWordBytes + kRecordStart) return std::nullopt;
    const std::uint64_t word = ByteReader(start).Read<ul64>()->Get();
    const FrameSize size = DecodeLengthWord(word);
    const std::uint64_t limit =
        std::min({budget, file_.size() - offset, ReadOptions().max_record_bytes});
    if (word == 0 || EncodeLengthWord(size.record) != word || size.frame() > limit ||
        start[kLengthWordBytes] != std::byte{0x08} || start.back() != std::byte{0x10}) {
      return std::nullopt;
    }
    budget -= size.frame();
    return frames_.Read(offset, size.record);
  }

  // As in the log itself, an entry replaces those with its index or a higher one.
  void AddEntry(const Frame& frame, const Record& record) {
    const auto outline = DecodeEntryOutline(record.data);
    if (!outline || entries_.size() >= ReadOptions().max_entries) return;
    while (!entries_.empty() && entries_.back().index >= outline->index) entries_.pop_back();
    EntryRef& entry = entries_.emplace_back();
    entry.term = outline->term;
    entry.index = outline->index;
    entry.type = outline->type;
    entry.segment = segment_;
    entry.record_offset = static_cast<std::uint32_t>(frame.offset);
    entry.data_offset = static_cast<std::uint32_t>(frame.offset + kLengthWordBytes +
                                                   record.data_offset + outline->data_offset);
    entry.data_size = static_cast<std::uint32_t>(outline->data_size);
  }

  const ReadableFile& file_;
  FrameReader frames_;
  std::uint32_t segment_;
  std::vector<EntryRef>& entries_;
};

}  // namespace

Result<std::vector<EntryRef>> FindEntriesAfterEnd(const FileView& view, const Log& log) {
  std::vector<EntryRef> entries;
  if (log.end.kind != LogEndKind::kDamaged || log.end.code == "log-metadata-conflict") {
    return entries;
  }
  for (std::uint32_t segment = log.end.segment; segment < log.segments.size(); ++segment) {
    ASSIGN_OR_RETURN(const auto file, view.Open(log.segments[segment].path));
    const std::uint64_t offset = segment == log.end.segment ? log.end.offset : 0;
    RETURN_IF_ERROR(SegmentSearch(*file, segment, entries).SearchFrom(offset));
  }
  std::erase_if(entries, [&](const EntryRef& it) { return it.index <= log.last_index(); });
  return entries;
}

}  // namespace rescue::raftlog
