#include "rescue/common/base/checksum.h"
#include "rescue/etcd/raftlog/frame.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::raftlog {
namespace {

// Each record stores the running checksum. So a record can be verified by the one before it, even
// if that one's data is corrupt.
struct RecordChain {
  AfterEnd found;
  std::optional<std::uint32_t> crc;  // of the record that ends where the search is
  bool is_unbroken = false;          // since the last entry
};

class SegmentSearch {
 public:
  SegmentSearch(const ReadableFile& file, std::uint32_t segment, RecordChain& chain)
      : file_(file), frames_(file), segment_(segment), chain_(chain) {}

  Status SearchFrom(std::uint64_t offset) {
    ASSIGN_OR_RETURN(const std::uint64_t end, FindNonzeroEnd(file_, offset));
    if (end == 0) chain_.is_unbroken = false;
    // A hostile file can make a long frame seem to start at every offset.
    std::uint64_t budget = 4 * file_.size();
    while (offset < end) {
      ASSIGN_OR_RETURN(const auto frame, ReadPlausibleFrame(offset, budget));
      const auto record = frame ? DecodeRecord(frame->record()) : Result<Record>(Record());
      if (!frame || !record) {
        offset += kLengthWordBytes;
        chain_.crc.reset();
        chain_.is_unbroken = false;
        continue;
      }
      TakeRecord(*frame, *record);
      offset += frame->size.frame();
    }
    if (IsDestroyed(file_, {offset, kLengthWordBytes})) chain_.is_unbroken = false;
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

  void TakeRecord(const Frame& frame, const Record& record) {
    const auto before = std::exchange(chain_.crc, record.crc);
    if (!before || Crc32c(*before, record.data) != record.crc) {
      chain_.is_unbroken = false;
    } else if (record.type == static_cast<std::uint64_t>(RecordType::kEntry)) {
      chain_.is_unbroken = AddEntry(frame, record);
    } else if (record.type == static_cast<std::uint64_t>(RecordType::kState)) {
      if (const auto state = DecodeHardState(record.data)) chain_.found.hard_state = *state;
    }
  }

  // As in the log itself, an entry replaces those with its index or a higher one.
  bool AddEntry(const Frame& frame, const Record& record) {
    std::vector<EntryRef>& entries = chain_.found.entries;
    const auto outline = DecodeEntryOutline(record.data);
    if (!outline || entries.size() >= ReadOptions().max_entries) return false;
    while (!entries.empty() && entries.back().index >= outline->index) entries.pop_back();
    std::uint64_t& unbroken_from = chain_.found.unbroken_from;
    const bool continues =
        chain_.is_unbroken && !entries.empty() && entries.back().index + 1 == outline->index;
    unbroken_from = continues ? std::min(unbroken_from, outline->index) : outline->index;
    entries.push_back(LocateEntry(segment_, frame, record, *outline));
    return true;
  }

  const ReadableFile& file_;
  FrameReader frames_;
  std::uint32_t segment_;
  RecordChain& chain_;
};

}  // namespace

Result<AfterEnd> FindEntriesAfterEnd(const FileView& view, const Log& log) {
  RecordChain chain;
  AfterEnd& found = chain.found;
  if (log.end.kind != LogEndKind::kDamaged || log.end.code == "log-metadata-conflict") {
    return found;
  }
  for (std::uint32_t segment = log.end.segment; segment < log.segments.size(); ++segment) {
    ASSIGN_OR_RETURN(const auto file, view.Open(log.segments[segment].path));
    const std::uint64_t offset = segment == log.end.segment ? log.end.offset : 0;
    RETURN_IF_ERROR(SegmentSearch(*file, segment, chain).SearchFrom(offset));
  }
  std::erase_if(found.entries, [&](const EntryRef& it) { return it.index <= log.last_index(); });
  found.ends_cleanly = chain.is_unbroken;
  return std::move(found);
}

bool ResumeAfterEnd(const AfterEnd& after, std::uint64_t index, Log& log) {
  // The applied entry itself must be among them, so that its term can be compared.
  if (after.entries.empty() || index <= log.last_index() || after.unbroken_from > index ||
      after.entries.back().index < index) {
    return false;
  }
  const std::uint64_t commit = log.hard_state ? log.hard_state->commit : 0;
  std::erase_if(log.entries, [&](const EntryRef& it) { return it.index > commit; });
  log.entries_before_gap = std::move(log.entries);
  log.entries.assign(
      std::ranges::lower_bound(after.entries, after.unbroken_from, {}, &EntryRef::index),
      after.entries.end());
  if (after.hard_state) log.hard_state = after.hard_state;
  log.resumption.reset();
  return true;
}

}  // namespace rescue::raftlog
