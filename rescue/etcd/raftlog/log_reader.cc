// ReadLog: one pass over all segments, in the order in which etcd reads them.
// etcd: wal/wal.go (ReadAll, ValidSnapshotEntries), wal/decoder.go, wal/repair.go.

#include "rescue/common/base/activity.h"
#include "rescue/common/base/checksum.h"
#include "rescue/etcd/raftlog/frame.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::raftlog {
namespace {

// Limits that only hostile logs reach; each mark may bring a ConfState.
constexpr std::size_t kMaxMarks = 65536;
// Hardly an entry takes less of a segment.
constexpr std::uint64_t kSmallEntry = 64;

constexpr std::byte kConfChangeIdTag{0x08};  // raftpb.ConfChange, field 1

// Why reading stops before the log's natural end.
struct Damage {
  LogEndKind kind = LogEndKind::kDamaged;  // when it is in the last segment with nothing after it
  std::string code;
  std::string what;
};

Result<std::uint32_t> ChecksumOfStart(const ReadableFile& file, std::uint64_t size) {
  ReadBuffer buffer(256 * kKiB);
  std::uint32_t checksum = 0;
  for (std::uint64_t at = 0; at < size; at += buffer.bytes().size()) {
    const auto piece = buffer.bytes().first(std::min(buffer.bytes().size(), size - at));
    ASSIGN_OR_RETURN(const std::size_t got, file.ReadAt(at, piece));
    checksum = Crc32c(checksum, piece.first(got));
  }
  return checksum;
}

class LogScanner {
 public:
  LogScanner(const FileView& view, std::string_view directory, const ReadOptions& options)
      : view_(view), options_(options) {
    log_.directory = std::string(directory);
  }

  Result<Log> Run() {
    RETURN_IF_ERROR(ListSegments());
    RETURN_IF_ERROR(CheckSizes());
    ASSIGN_OR_RETURN(const bool can_resume, HasEarlierRecords());
    if (can_resume) Resume();
    for (std::uint64_t end_before = 0;; end_before = std::exchange(offset_, 0)) {
      RETURN_IF_ERROR(ScanSegment());
      if (damage_ && number_ > 0 && offset_ == 0 && damage_->code == "log-crc-mismatch") {
        // Not continued by the next segment: the records between them are lost, so the log ends in
        // the segment before.
        --number_;
        offset_ = end_before;
      }
      if (damage_ || is_last()) break;
      const SegmentName& here = log_.segments[number_].name;
      const SegmentName& next = log_.segments[number_ + 1].name;
      if (next.sequence != here.sequence + 1) {
        Stop(LogEndKind::kDamaged, "log-segment-missing",
             fmt::format("a WAL file is missing between sequence numbers {:x} and {:x}",
                         here.sequence, next.sequence));
        break;
      }
      ++number_;
    }
    if (!metadata_) {
      return Fail(ErrorKind::kDataDamaged, "log-metadata-missing",
                  fmt::format("read the WAL: {}: no metadata record found{}", Position(offset_),
                              damage_ ? " before the corruption: " + damage_->what : std::string()),
                  "use the restore strategy, the only one that works without a WAL");
    }
    RETURN_IF_ERROR(Finish());
    DropSuperseded();
    if (is_last() && offset_ > 0 && !log_.entries.empty()) {
      log_.resumption = {checksum_, last_committed_entry_};
    }
    return std::move(log_);
  }

  Result<Metadata> FindMetadata() {
    RETURN_IF_ERROR(ListSegments());
    stops_at_metadata_ = true;
    RETURN_IF_ERROR(ScanSegment());
    if (metadata_) return log_.metadata;
    ASSIGN_OR_RETURN(const Log log, ReadLog(view_, log_.directory));
    return log.metadata;
  }

 private:
  Status ListSegments() {
    auto names = view_.List(log_.directory);
    if (!names && !IsNotFound(names.error())) return Fail(std::move(names).error());
    if (!names) return NoSegment();
    for (const DirectoryEntry& entry : *names) {
      const auto name = ParseSegmentName(entry.name);
      if (name && entry.type != FileType::kDirectory && entry.type != FileType::kOther) {
        log_.segments.push_back(Segment{*name, JoinPath(log_.directory, entry.name), 0, 0, 0});
      } else if (entry.name.ends_with(".tmp")) {
        log_.notes.push_back(
            fmt::format("ignored {}: the file is preallocated space for the next WAL file",
                        Printable(entry.name)));
      } else if (entry.name.ends_with(".broken")) {
        log_.notes.push_back(fmt::format(
            "ignored {}: the file is a copy that etcd made when it repaired a torn WAL file",
            Printable(entry.name)));
      } else {
        log_.notes.push_back(fmt::format("ignored {}: not a WAL file", Printable(entry.name)));
      }
    }
    if (log_.segments.empty()) return NoSegment();
    return {};
  }

  Status NoSegment() const {
    return Fail(
        ErrorKind::kDataDamaged, "log-missing",
        fmt::format("read the WAL: no WAL files (*.wal) found in {}", Printable(log_.directory)),
        "use the restore strategy, the only one that works without a WAL");
  }

  Status CheckSizes() {
    std::uint64_t total = 0;
    for (Segment& segment : log_.segments) {
      ASSIGN_OR_RETURN(const auto file, view_.Open(segment.path));
      segment.size = file->size();
      segment.version = file->version();
      if (segment.size > options_.max_segment_bytes) {
        return Fail(
            ErrorKind::kRefused, "log-too-large",
            fmt::format("read the WAL: {} has a size of {}, but the limit is {}", segment.path,
                        FormatSize(segment.size), FormatSize(options_.max_segment_bytes)),
            "etcd's WAL files are about 64 MB each; check where this file came from");
      }
      total += segment.size;
    }
    // Growing would copy them, and need twice the memory; what is not used costs none.
    log_.entries.reserve(std::min(total / kSmallEntry, options_.max_entries));
    activity_.emplace("reading the WAL", total);
    return {};
  }

  // Returns true if the files still begin with all records of the earlier result.
  Result<bool> HasEarlierRecords() const {
    const Log* const earlier = options_.earlier;
    if (earlier == nullptr || !earlier->resumption) return false;
    if (earlier->segments.size() > log_.segments.size()) return false;
    const std::size_t last = earlier->segments.size() - 1;
    for (std::size_t i = 0; i <= last; ++i) {
      const Segment& before = earlier->segments[i];
      if (before.path != log_.segments[i].path || before.used == 0) return false;
      if (i < last && !IsSameVersion(before.version, log_.segments[i].version)) return false;
    }
    const ByteRange records{0, earlier->end.offset};
    const auto differences =
        FindDifferences(earlier->segments[last].version, log_.segments[last].version);
    if (differences) {
      return std::ranges::none_of(*differences, std::bind_front(&ByteRange::Overlaps, records));
    }
    // The file was written to, so only its content can tell.
    ASSIGN_OR_RETURN(const auto file, view_.Open(log_.segments[last].path));
    if (last == 0 || file->size() < records.length) return false;
    ASSIGN_OR_RETURN(const std::uint32_t checksum, ChecksumOfStart(*file, records.length));
    return checksum == earlier->resumption->checksum;
  }

  void Resume() {
    const Log& earlier = *options_.earlier;
    for (std::size_t i = 0; i < earlier.segments.size(); ++i) {
      log_.segments[i].used = earlier.segments[i].used;
      log_.segments[i].records = earlier.segments[i].records;
    }
    log_.metadata = earlier.metadata;
    metadata_ = log_.metadata_record = earlier.metadata_record;
    log_.hard_state = earlier.hard_state;
    log_.marks = earlier.marks;
    log_.entries = earlier.entries;
    log_.entries_before_gap = earlier.entries_before_gap;
    log_.wire_form = earlier.wire_form;
    log_.end.lacks_crc_record = earlier.end.lacks_crc_record;
    log_.end.lacks_metadata_record = earlier.end.lacks_metadata_record;
    number_ = earlier.end.segment;
    offset_ = earlier.end.offset;
    crc_ = earlier.end.crc;
    checksum_ = earlier.resumption->checksum;
    last_committed_entry_ = earlier.resumption->last_committed_entry;
    for (const SnapshotMark& mark : log_.marks) highest_mark_ = std::max(highest_mark_, mark.index);
  }

  bool is_last() const { return number_ + 1 == log_.segments.size(); }

  Status ScanSegment() {
    Segment& segment = log_.segments[number_];
    ASSIGN_OR_RETURN(const auto file, view_.Open(segment.path));
    FrameReader reader(*file);
    if (offset_ == 0) {
      log_.end.lacks_crc_record = log_.end.lacks_metadata_record = true;
      checksum_ = 0;
    }
    while (!stops_at_metadata_ || !metadata_) {
      auto frame = reader.Read(offset_, options_.max_record_bytes);
      if (!frame) return Fail(std::move(frame.error().Within("read the WAL: " + segment.path)));
      if (frame->kind == FrameKind::kZeroWord || frame->kind == FrameKind::kEndOfFile) break;
      if (frame->kind == FrameKind::kCutShort) {
        Stop(LogEndKind::kTorn, "log-torn-frame", "the record extends past the end of the file");
        break;
      }
      TakeFrame(*frame);
      if (too_many_records_) {
        return Fail(
            ErrorKind::kRefused, "log-too-large",
            fmt::format(
                "read the WAL: it has more than {} entries or more than {} snapshot records",
                options_.max_entries, kMaxMarks),
            "etcd does not write a WAL of this size; check where the files came from");
      }
      if (damage_) break;
      if (is_last()) {
        const ul64 word = EncodeLengthWord(frame->size.record);
        checksum_ = Crc32c(Crc32c(checksum_, BytesOf(word)), frame->payload);
      }
      if (activity_) activity_->Advance(frame->size.frame());
      offset_ += frame->size.frame();
      ++segment.records;
    }
    segment.used = offset_;
    if (!file->destroyed().empty()) segment.version.reset();
    if (!damage_ && offset_ == 0) {
      log_.notes.push_back(fmt::format("{} contains no records", segment.path));
    }
    return {};
  }

  void TakeFrame(const Frame& frame) {
    // etcd takes a bad record for a torn write only in the last segment.
    const auto bad = [&](std::string code, std::string what) {
      const bool torn = is_last() && HasZeroSector(frame);
      Stop(torn ? LogEndKind::kTorn : LogEndKind::kCorruptLastRecord,
           torn ? "log-torn-record" : std::move(code), std::move(what));
    };
    const auto record = DecodeRecord(frame.record());
    if (!record) return bad("log-record-malformed", "the record cannot be decoded");
    // Before the payload is looked at, but not kept when that cannot be used.
    const std::uint32_t before = crc_;
    if (record->type != static_cast<std::uint64_t>(RecordType::kCrc)) {
      const std::uint32_t crc = Crc32c(crc_, record->data);
      if (crc != record->crc) {
        return bad(
            "log-crc-mismatch",
            fmt::format("checksum mismatch (computed {:08x}, stored {:08x})", crc, record->crc));
      }
      crc_ = crc;
    }
    TakeRecord(frame, *record);
    if (damage_) crc_ = before;
  }

  void TakeRecord(const Frame& frame, const Record& record) {
    switch (record.type) {
      case static_cast<std::uint64_t>(RecordType::kMetadata):
        return TakeMetadata(record);
      case static_cast<std::uint64_t>(RecordType::kEntry):
        return TakeEntry(frame, record);
      case static_cast<std::uint64_t>(RecordType::kCrc):
        return TakeCrc(record);
      case static_cast<std::uint64_t>(RecordType::kSnapshot):
        return TakeMark(frame, record);
      case static_cast<std::uint64_t>(RecordType::kState): {
        const auto state = DecodeHardState(record.data);
        if (!state) return StopAtMalformed("the hard state");
        log_.hard_state = *state;
        if (log_.Find(state->commit) != nullptr) last_committed_entry_ = state->commit;
        return;
      }
      default:
        return Stop(LogEndKind::kDamaged, "log-record-unknown",
                    fmt::format("record type {} is unknown", record.type));
    }
  }

  void TakeEntry(const Frame& frame, const Record& record) {
    const auto outline = DecodeEntryOutline(record.data);
    if (!outline || outline->index == 0) return StopAtMalformed("the entry");
    if (!MakeRoomFor(outline->index)) {
      return Stop(LogEndKind::kDamaged, "log-hole",
                  fmt::format("gap in the Raft log: entry {} follows entry {}", outline->index,
                              log_.entries.back().index));
    }
    if (log_.entries.size() >= options_.max_entries) {
      too_many_records_ = true;
      return;
    }
    EntryRef ref = LocateEntry(number_, frame, record, *outline);
    ref.is_routine = ref.has_request() && options_.is_routine != nullptr &&
                     options_.is_routine(record.data.subspan(outline->data_offset, ref.data_size));
    log_.entries.push_back(ref);
    if (outline->type == EntryType::kNormal) {
      log_.wire_form = outline->form;
    } else if (outline->type == EntryType::kConfChange && outline->data_size > 0 &&
               record.data[static_cast<std::size_t>(outline->data_offset)] != kConfChangeIdTag) {
      // Before the first normal entry only a ConfChange without an id tells.
      log_.wire_form = WireForm::kEtcd37;
    }
  }

  void TakeCrc(const Record& record) {
    // A fresh chain (0) takes any value: the older segments were purged.
    if (crc_ != 0 && record.crc != crc_) {
      return Stop(LogEndKind::kCorruptLastRecord, "log-crc-mismatch",
                  fmt::format("checksum mismatch: this WAL file starts with {:08x}, but the "
                              "previous one ends with {:08x}",
                              record.crc, crc_));
    }
    crc_ = record.crc;
    log_.end.lacks_crc_record = false;
  }

  void TakeMetadata(const Record& record) {
    if (metadata_ && !Equal(*metadata_, record.data)) {
      return Stop(LogEndKind::kDamaged, "log-metadata-conflict",
                  "the member ID or cluster ID differs from the one at the start of the WAL");
    }
    const auto metadata = DecodeMetadata(record.data);
    if (!metadata) return StopAtMalformed("the metadata");
    metadata_ = ToBytes(record.data);
    log_.metadata = *metadata;
    log_.metadata_record = ToBytes(record.data);
    log_.end.lacks_metadata_record = false;
  }

  void TakeMark(const Frame& frame, const Record& record) {
    auto mark = DecodeSnapshotMark(record.data);
    if (!mark) return StopAtMalformed("the snapshot record");
    mark->segment = number_;
    mark->offset = frame.offset;
    highest_mark_ = std::max(highest_mark_, mark->index);
    if (log_.marks.size() >= kMaxMarks) {
      too_many_records_ = true;
      return;
    }
    log_.marks.push_back(*std::move(mark));
  }

  // Makes `index` the next one to append: drops what it overrides, or what a received snapshot
  // skipped. False when entries are missing in between.
  bool MakeRoomFor(std::uint64_t index) {
    auto& entries = log_.entries;
    if (entries.empty()) return true;
    if (index > entries.back().index + 1) {
      if (highest_mark_ < index - 1) return false;
      SetEntriesAside();
      return true;
    }
    const std::uint64_t kept = index > entries.front().index ? index - entries.front().index : 0;
    entries.resize(static_cast<std::size_t>(kept));
    return true;
  }

  void Stop(LogEndKind kind, std::string code, std::string what) {
    damage_ = Damage{kind, std::move(code), std::move(what)};
  }

  void StopAtMalformed(std::string_view what) {
    Stop(LogEndKind::kDamaged, "log-record-malformed", fmt::format("{} cannot be decoded", what));
  }

  // Sets the tail, where reading stopped.
  Status Finish() {
    const Segment& segment = log_.segments[number_];
    LogEnd& tail = log_.end;
    tail.segment = number_;
    tail.path = segment.path;
    tail.offset = offset_;
    tail.crc = crc_;
    tail.file_size = segment.size;
    tail.segments_after_end = log_.segments.size() - number_ - 1;
    ASSIGN_OR_RETURN(const auto file, view_.Open(segment.path));
    ASSIGN_OR_RETURN(tail.nonzero_end,
                     FindNonzeroEnd(*file, tail.offset, StartOfKnownZeros(*file)));
    if (!file->destroyed().empty()) log_.segments[number_].version.reset();
    return ClassifyEnd(*file);
  }

  // The earlier result has checked the preallocated rest of the file.
  std::uint64_t StartOfKnownZeros(const ReadableFile& file) const {
    const Log* const earlier = options_.earlier;
    if (earlier == nullptr || earlier->end.path != log_.end.path) return file.size();
    const auto differences =
        FindDifferences(earlier->segments[earlier->end.segment].version, file.version());
    if (!differences) return file.size();
    std::uint64_t start = earlier->end.nonzero_end;
    for (const ByteRange& range : *differences) start = std::max(start, range.end());
    return start;
  }

  Status ClassifyEnd(const ReadableFile& file) {
    LogEnd& tail = log_.end;
    // The zeros of a destroyed sector look like the end of the log, or like a torn write.
    const bool is_clean = !damage_ && tail.nonzero_end == tail.offset;
    const std::uint64_t in_doubt = is_clean ? kLengthWordBytes : file.size() - tail.offset;
    if (IsDestroyed(file, {tail.offset, in_doubt})) {
      Stop(LogEndKind::kDamaged, "log-zeroed", "a sector of the file is destroyed");
    }
    if (!damage_) {
      if (is_clean) return {};
      Stop(LogEndKind::kTorn, "log-zeroed", "a range of zero bytes is followed by more data");
    }
    FrameReader reader(file);
    // Also inside the bad frame: its length may be what is wrong.
    ASSIGN_OR_RETURN(const RecordsAfterEnd after,
                     FindRecordsBehind(reader, tail.offset + kLengthWordBytes, tail.nonzero_end,
                                       options_.max_record_bytes));
    tail.records_after_end = after.count;
    tail.first_index_after_end = after.first_index;
    tail.last_index_after_end = after.last_index;
    const bool more = after.count > 0 || after.gave_up || tail.segments_after_end > 0;
    tail.kind = more ? LogEndKind::kDamaged : damage_->kind;
    tail.code = damage_->code;
    tail.reason = fmt::format("{}: {}", Position(tail.offset), damage_->what);
    if (after.count > 0) {
      tail.reason +=
          fmt::format("; {}", Plural(after.count, "# record follows", "# records follow"));
      if (after.first_index != 0) {
        tail.reason += fmt::format(" (entries {} to {})", after.first_index, after.last_index);
      }
    }
    if (tail.segments_after_end > 0) {
      tail.reason += fmt::format("; {}", Plural(tail.segments_after_end, "# more WAL file follows",
                                                "# more WAL files follow"));
    }
    return {};
  }

  // Entries below a received snapshot that nothing followed: etcd starts after them.
  void DropSuperseded() {
    const SnapshotMark* mark = log_.newest_mark();
    if (mark == nullptr || log_.entries.empty() || mark->index <= log_.entries.back().index) return;
    SetEntriesAside();
  }

  // A later leader may have replaced the entries that were not committed.
  void SetEntriesAside() {
    const auto end =
        std::ranges::upper_bound(log_.entries, last_committed_entry_, {}, &EntryRef::index);
    log_.entries_before_gap.assign(log_.entries.begin(), end);
    log_.entries.clear();
  }

  std::string Position(std::uint64_t offset) const {
    return fmt::format("{} at offset {}", log_.segments[number_].path, offset);
  }

  const FileView& view_;
  const ReadOptions options_;
  Log log_;
  std::uint32_t number_ = 0;  // of the segment being read
  std::uint64_t offset_ = 0;  // in it: end of the last good record
  std::uint32_t crc_ = 0;
  std::uint64_t highest_mark_ = 0;
  std::uint64_t last_committed_entry_ = 0;  // the commit index of a snapshot does not count
  std::optional<Bytes> metadata_;
  std::optional<Damage> damage_;
  bool too_many_records_ = false;
  bool stops_at_metadata_ = false;
  std::uint32_t checksum_ = 0;  // as in Log::Resumption
  std::optional<Activity> activity_;
};

}  // namespace

Result<Log> ReadLog(const FileView& view, std::string_view wal_directory,
                    const ReadOptions& options) {
  return LogScanner(view, wal_directory, options).Run();
}

Result<Metadata> ReadMetadata(const FileView& view, std::string_view wal_directory) {
  return LogScanner(view, wal_directory, {}).FindMetadata();
}

}  // namespace rescue::raftlog
