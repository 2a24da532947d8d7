#include "rescue/common/edit/journal.h"

#include <iterator>

#include "rescue/common/base/whole_file.h"
#include "rescue/common/edit/draft.h"

namespace rescue::edit {
namespace {

constexpr std::uint64_t kMaxDoneBytes = std::uint64_t{64} << 20;
constexpr std::size_t kSearchBytes = 1 << 20;

std::uint32_t RecordCrc(const DiskFrame& frame, ByteView payload) {
  const std::uint32_t crc = Crc32c(0, BytesOf(frame).first(offsetof(DiskFrame, crc)));
  return Crc32c(crc, payload);
}

struct Record {
  std::string kind;
  std::uint64_t position = 0;  // of the frame
  Bytes payload;
  std::uint64_t end = 0;
};

std::uint64_t PayloadLimit(std::string_view kind) {
  if (kind == kPlanRecord) return kMaxPlanBytes;
  if (kind == kSaveRecord) return sizeof(DiskSave) + kPieceBytes;
  if (kind == kZeroRecord) return sizeof(DiskZero);
  if (kind == kPreparedRecord) return sizeof(Sha256Digest);
  if (kind == kStepRecord) return sizeof(DiskStep);
  if (kind == kDoneRecord || kind == kBuiltRecord) return kMaxDoneBytes;
  return 0;
}

// The record at `position`; nothing when there is no sound one.
Result<std::optional<Record>> ReadRecord(const ReadableFile& file, std::uint64_t position) {
  if (position > file.size() || file.size() - position < sizeof(DiskFrame)) return std::nullopt;
  ASSIGN_OR_RETURN(const Bytes head, ReadExactly(file, position, sizeof(DiskFrame)));
  const auto frame = ByteReader(head).Read<DiskFrame>();
  Record record;
  record.kind.assign(frame->kind.data(), frame->kind.size());
  record.position = position;
  const std::uint64_t length = frame->length;
  const std::uint64_t left = file.size() - position - sizeof(DiskFrame);
  if (PayloadLimit(record.kind) == 0 || length > PayloadLimit(record.kind) || length > left) {
    return std::nullopt;
  }
  ASSIGN_OR_RETURN(record.payload, ReadExactly(file, position + sizeof(DiskFrame), length));
  if (RecordCrc(*frame, record.payload) != frame->crc) return std::nullopt;
  record.end = position + sizeof(DiskFrame) + length;
  return record;
}

// "PREP" is written only when all before it is durable: a journal that has one was complete.
Result<bool> HasPreparedRecord(const ReadableFile& file) {
  constexpr std::size_t kOverlap = 3;
  Bytes window;
  for (std::uint64_t at = 0; at < file.size(); at += kSearchBytes) {
    const std::uint64_t count = std::min<std::uint64_t>(kSearchBytes + kOverlap, file.size() - at);
    ASSIGN_OR_RETURN(window, ReadExactly(file, at, count));
    const std::string_view text = AsText(window);
    for (std::size_t hit = text.find(kPreparedRecord); hit != std::string_view::npos;
         hit = text.find(kPreparedRecord, hit + 1)) {
      ASSIGN_OR_RETURN(const auto record, ReadRecord(file, at + hit));
      if (record && record->payload.size() == sizeof(Sha256Digest)) return true;
    }
  }
  return false;
}

// Follows the saved pieces, which come exactly in the order of the plan's ranges.
class PieceCursor {
 public:
  explicit PieceCursor(const JournalPlan& plan) : plan_(plan) { Skip(); }

  bool AtEnd() const { return former_ == plan_.former.size(); }

  bool Take(std::uint64_t former, std::uint64_t offset, std::uint64_t length) {
    if (AtEnd() || length == 0 || former != former_) return false;
    const ByteRange& range = plan_.former[former_].saved[range_];
    if (offset != range.offset + done_ || length > range.length - done_) return false;
    done_ += length;
    if (done_ == range.length) {
      done_ = 0;
      ++range_;
      Skip();
    }
    return true;
  }

 private:
  void Skip() {
    while (!AtEnd() && range_ == plan_.former[former_].saved.size()) {
      ++former_;
      range_ = 0;
    }
  }

  const JournalPlan& plan_;
  std::size_t former_ = 0;
  std::size_t range_ = 0;
  std::uint64_t done_ = 0;
};

std::optional<SavedPiece> PieceOf(const Record& record) {
  SavedPiece piece;
  ByteReader reader(record.payload);
  if (record.kind == kSaveRecord) {
    const auto save = reader.Read<DiskSave>();
    if (!save) return std::nullopt;
    piece.former = save->former;
    piece.offset = save->offset;
    piece.length = reader.left();
    piece.position = record.position + sizeof(DiskFrame) + sizeof(DiskSave);
    return piece;
  }
  const auto zero = reader.Read<DiskZero>();
  if (!zero) return std::nullopt;
  piece.former = zero->former;
  piece.offset = zero->offset;
  piece.length = zero->length;
  piece.zero = true;
  return piece;
}

// PLAN, pieces, PREP. False: not all of it is there.
Result<bool> ReadBody(const ReadableFile& file, Journal& journal) {
  ASSIGN_OR_RETURN(const auto plan, ReadRecord(file, sizeof(DiskHeader)));
  if (!plan || plan->kind != kPlanRecord) return false;
  ASSIGN_OR_RETURN(journal.plan, DecodePlan(AsText(plan->payload)));
  PieceCursor cursor(journal.plan);
  std::uint64_t at = plan->end;
  while (true) {
    ASSIGN_OR_RETURN(const auto record, ReadRecord(file, at));
    if (!record) return false;
    at = record->end;
    if (record->kind == kPreparedRecord) {
      ASSIGN_OR_RETURN(const Sha256Digest digest, DigestOf(file, {{0, record->position}}));
      journal.end = at;
      return cursor.AtEnd() && Equal(record->payload, digest);
    }
    if (record->kind != kSaveRecord && record->kind != kZeroRecord) return false;
    auto piece = PieceOf(*record);
    if (!piece || !cursor.Take(piece->former, piece->offset, piece->length)) return false;
    if (!piece->zero && piece->length <= kShortPieceBytes) {
      piece->short_content = ToBytes(ByteView(record->payload).subspan(sizeof(DiskSave)));
    }
    journal.saved.push_back(*std::move(piece));
  }
}

// STEP records and a DONE record, up to the first position without a sound record.
Status ReadTail(const ReadableFile& file, Journal& journal) {
  while (true) {
    ASSIGN_OR_RETURN(const auto record, ReadRecord(file, journal.end));
    if (!record) return {};
    if (record->kind == kStepRecord) {
      const auto step = ByteReader(record->payload).Read<DiskStep>();
      if (!step || step->step >= journal.plan.steps.size() || step->undoing > 1) return {};
      journal.step = step->step;
      journal.undoing = step->undoing == 1;
    } else if (record->kind == kBuiltRecord) {
      ASSIGN_OR_RETURN(auto built, DecodeAfter(AsText(record->payload)));
      std::move(built.begin(), built.end(), std::back_inserter(journal.built));
    } else if (record->kind == kDoneRecord) {
      ASSIGN_OR_RETURN(journal.after, DecodeAfter(AsText(record->payload)));
      // It stays the end: what comes next, the start of an undo, takes its place.
      return {};
    } else {
      return {};
    }
    journal.end = record->end;
  }
}

std::unexpected<Error> Damaged(std::string_view reason) {
  return Fail(ErrorKind::kUnfinishedJournal, "journal-damaged", fmt::format("{}", reason),
              "to keep the changes that this undo journal records, move the journal file out of "
              "the journal directory");
}

constexpr std::string_view kSuffix = ".journal";
constexpr std::size_t kDigits = 4;
constexpr std::uint32_t kMaxNumber = 9999;
constexpr std::size_t kWriteBytes = std::size_t{1} << 20;
constexpr std::size_t kReserveBytes = std::size_t{1} << 20;

bool IsReadOnly(const Error& error) {
  return error.code == "read-only" || error.code == "permission";
}

class JournalWriter {
 public:
  JournalWriter(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  Status Put(ByteView bytes) {
    Append(buffer_, bytes);
    return buffer_.size() >= kWriteBytes ? Flush() : Status();
  }

  Status Flush() {
    RETURN_IF_ERROR(files_.WriteAt(path_, written_, buffer_));
    hasher_.Update(buffer_);
    written_ += buffer_.size();
    buffer_.clear();
    return {};
  }

  // Once, after Flush.
  Sha256Digest Digest() { return hasher_.Finish(); }
  std::uint64_t written() const { return written_; }

 private:
  FileSystem& files_;
  std::string path_;
  Bytes buffer_;
  std::uint64_t written_ = 0;
  Sha256Hasher hasher_;
};

Status PutPieces(JournalWriter& writer, const FileView& data, const JournalPlan& plan) {
  return ForEachPiece(data, plan, [&](const SavedPiece& piece, ByteView bytes) -> Status {
    const auto former = static_cast<std::uint32_t>(piece.former);
    Bytes payload;
    if (piece.zero) {
      const DiskZero zero{former, piece.offset, piece.length};
      Append(payload, BytesOf(zero));
      return writer.Put(EncodeRecord(kZeroRecord, payload));
    }
    const DiskSave save{former, piece.offset};
    Append(payload, BytesOf(save));
    Append(payload, bytes);
    return writer.Put(EncodeRecord(kSaveRecord, payload));
  });
}

// Creates the names that the journal needs; `made` and `created` say how far it came.
Status CreatePlace(const NewJournal& place, const FileView& data, bool& made, bool& created) {
  FileSystem& files = place.files;
  if (place.make_directory) {
    made = true;
    RETURN_IF_ERROR(files.MakeDirectory(place.directory, KeptBeside(data, 0700)));
    const std::string parent = ParentPath(place.directory);
    RETURN_IF_ERROR(files.SetModified(parent, place.parent_modified));
    RETURN_IF_ERROR(files.SyncDirectory(parent));
  }
  created = true;
  return files.CreateFile(place.path(), KeptBeside(data, 0600));
}

Status MakeReserve(const NewJournal& place, const FileView& data) {
  FileSystem& files = place.files;
  if (!files.CopiesOnWrite()) return {};
  ASSIGN_OR_RETURN(const std::uint64_t free, files.FreeSpaceAt(place.directory));
  if (free < 64 * kReserveBytes) return {};  // it would be missed
  const std::string reserve = ReserveOf(place.path());
  RETURN_IF_ERROR(files.CreateFile(reserve, KeptBeside(data, 0600)));
  RETURN_IF_ERROR(files.WriteAt(reserve, 0, Bytes(kReserveBytes)));
  return files.SyncFile(reserve);
}

Status WriteBody(const NewJournal& place, const FileView& data, const Draft& draft) {
  JournalWriter writer(place.files, place.path());
  RETURN_IF_ERROR(writer.Put(EncodeHeader(place.make_directory ? kMadeDirectory : 0)));
  RETURN_IF_ERROR(writer.Put(EncodeRecord(kPlanRecord, AsBytes(EncodePlan(draft.plan)))));
  RETURN_IF_ERROR(PutPieces(writer, data, draft.plan));
  RETURN_IF_ERROR(writer.Flush());
  const Sha256Digest digest = writer.Digest();
  const Bytes prepared = EncodeRecord(kPreparedRecord, digest);
  // Room for PREP and all that follows, so that a disk that fills up meanwhile cannot stop an undo.
  const Bytes room(static_cast<std::size_t>(prepared.size() + TailBytes(draft)));
  RETURN_IF_ERROR(place.files.WriteAt(place.path(), writer.written(), room));
  RETURN_IF_ERROR(place.files.SyncFile(place.path()));
  RETURN_IF_ERROR(place.files.SyncDirectory(place.directory));
  // PREP only now: where it is, all before it was durable.
  RETURN_IF_ERROR(place.files.WriteAt(place.path(), writer.written(), prepared));
  return place.files.SyncFile(place.path());
}

Result<Journal> ReadBack(const NewJournal& place) {
  ASSIGN_OR_RETURN(const auto file, place.files.Open(place.path()));
  ASSIGN_OR_RETURN(Journal journal, ReadJournal(*file));
  if (!journal.complete) {
    return Fail(ErrorKind::kOther, "io",
                "verify the undo journal: the data read back differs from the data written");
  }
  return journal;
}

}  // namespace

std::vector<ByteRange> Merged(std::vector<ByteRange> ranges) {
  std::ranges::sort(ranges, {}, &ByteRange::offset);
  std::vector<ByteRange> merged;
  for (const ByteRange& range : ranges) {
    if (range.length == 0) continue;
    if (!merged.empty() && merged.back().end() >= range.offset) {
      ByteRange& last = merged.back();
      last.length = std::max(last.length, range.end() - last.offset);
    } else {
      merged.push_back(range);
    }
  }
  return merged;
}

Bytes EncodeHeader(std::uint32_t flags) {
  DiskHeader header{};
  std::copy(kJournalMagic.begin(), kJournalMagic.end(), header.magic.begin());
  header.version = kJournalVersion;
  header.flags = flags;
  header.crc = Crc32c(0, BytesOf(header).first(offsetof(DiskHeader, crc)));
  return ToBytes(BytesOf(header));
}

Bytes EncodeRecord(std::string_view kind, ByteView payload) {
  DiskFrame frame{};
  std::copy_n(kind.begin(), frame.kind.size(), frame.kind.begin());
  frame.length = static_cast<std::uint32_t>(payload.size());
  frame.crc = RecordCrc(frame, payload);
  Bytes record = ToBytes(BytesOf(frame));
  Append(record, payload);
  return record;
}

Result<Journal> ReadJournal(const ReadableFile& file) {
  Journal journal;
  ASSIGN_OR_RETURN(const bool prepared, HasPreparedRecord(file));
  if (file.size() >= sizeof(DiskHeader)) {
    ASSIGN_OR_RETURN(const Bytes bytes, ReadExactly(file, 0, sizeof(DiskHeader)));
    const auto header = ByteReader(bytes).Read<DiskHeader>();
    const bool sound =
        std::string_view(header->magic.data(), header->magic.size()) == kJournalMagic &&
        header->crc == Crc32c(0, ByteView(bytes).first(offsetof(DiskHeader, crc)));
    if (sound && header->version != kJournalVersion) {
      return Fail(
          ErrorKind::kUnfinishedJournal, "journal-version",
          fmt::format("unsupported undo journal version {} (this program supports version {})",
                      header->version.Get(), kJournalVersion),
          "use the version of etcd-rescue that wrote the undo journal");
    }
    if (sound) journal.flags = header->flags;
    if (!sound && prepared) return Damaged("the undo journal's header is corrupt");
    if (!sound) return journal;
  }
  if (!prepared) return journal;
  ASSIGN_OR_RETURN(const bool whole, ReadBody(file, journal));
  if (!whole)
    return Damaged("the undo journal was written completely, but its records are now corrupt");
  RETURN_IF_ERROR(ReadTail(file, journal));
  journal.complete = true;
  return journal;
}

std::optional<std::uint32_t> JournalNumber(std::string_view name) {
  std::uint32_t number = 0;
  const std::string_view rest(std::from_chars(name.begin(), name.end(), number).ptr, name.end());
  if (name.size() - rest.size() != kDigits || rest != kSuffix) return std::nullopt;
  return number;
}

std::string ReserveOf(std::string_view journal_path) {
  return std::string(journal_path) + ".reserve";
}

Status GiveUpReserve(FileSystem& files, std::string_view journal_path) {
  const std::string reserve = ReserveOf(journal_path);
  ASSIGN_OR_RETURN(const bool exists, Exists(files, reserve));
  return exists ? files.Remove(reserve) : Status();
}

std::unexpected<Error> NothingChanged(Error error) {
  error.message = "apply: " + error.message + "; nothing was changed";
  if (IsReadOnly(error)) {
    error.kind = ErrorKind::kRefused;
    if (error.code == "read-only") error.hint = "make the disk or directory writable";
    error.code = "read-only";
  }
  return Fail(std::move(error));
}

Result<NewJournal> ChoosePlace(FileSystem& files, std::string_view directory) {
  NewJournal place{files, std::string(directory), {}, false, 0};
  std::uint32_t number = 1;
  ASSIGN_OR_RETURN(const bool exists, Exists(files, directory));
  if (exists) {
    ASSIGN_OR_RETURN(const auto entries, files.List(directory));
    for (const DirectoryEntry& entry : entries) {
      if (const auto taken = JournalNumber(entry.name)) number = std::max(number, *taken + 1);
    }
  } else {
    ASSIGN_OR_RETURN(const FileStatus parent, files.Stat(ParentPath(directory)));
    place.make_directory = true;
    place.parent_modified = parent.modified;
  }
  if (number > kMaxNumber) {
    return Fail(
        ErrorKind::kRefused, "too-many-journals",
        fmt::format("apply: all file numbers for undo journals are used up in {}", directory),
        Offer("[specify another directory with <--journal> DIR]"));
  }
  place.name = fmt::format("{:04}{}", number, kSuffix);
  return place;
}

Result<Journal> WriteJournal(const NewJournal& place, const FileView& data, const Draft& draft) {
  bool made = false;
  bool created = false;
  const auto write = [&]() -> Result<Journal> {
    RETURN_IF_ERROR(CreatePlace(place, data, made, created));
    RETURN_IF_ERROR(MakeReserve(place, data));
    RETURN_IF_ERROR(WriteBody(place, data, draft));
    return ReadBack(place);
  };
  auto journal = write();
  if (journal) return journal;
  if (IsReadOnly(journal.error())) {
    journal.error().hint = Offer(
        "the undo journal needs a directory that this user can write to[: specify one with "
        "<--journal> DIR]");
  }
  if (journal.error().code != "exists") {
    FileSystem& files = place.files;
    if (created) (void)GiveUpReserve(files, place.path());
    if (created) (void)files.Remove(place.path());
    if (created) (void)files.SyncDirectory(place.directory);
    if (made) {
      const std::string parent = ParentPath(place.directory);
      (void)files.Remove(place.directory);
      (void)files.SetModified(parent, place.parent_modified);
      (void)files.SyncDirectory(parent);
    }
  }
  return NothingChanged(std::move(journal).error());
}

}  // namespace rescue::edit
