#include "rescue/common/edit/undo.h"

#include <unistd.h>

#include "rescue/common/base/whole_file.h"
#include "rescue/common/edit/built_directory.h"
#include "rescue/common/edit/draft.h"
#include "rescue/common/edit/names.h"
#include "rescue/common/edit/unchanged.h"

namespace rescue::edit {
namespace {

std::unexpected<Error> NotRestored(std::string_view path, std::string_view reason) {
  return Fail(ErrorKind::kUnfinishedJournal, "restore-failed",
              fmt::format("verify {} after the rollback: {}", Printable(path), reason),
              "check the disk for errors, then run undo again (the undo journal was kept)");
}

// --- names

// Attributes of what is made again follow later, with the content.
struct Reverse {
  FileSystem& data;
  bool directory;  // what a removed entry was

  Status operator()(const CreateFile& e) const { return data.Remove(e.path); }
  Status operator()(const MakeDirectory& e) const { return data.Remove(e.path); }
  Status operator()(const BuildDirectory& e) const { return RemoveTree(data, e.path); }
  Status operator()(const Exchange& e) const { return data.Exchange(e.first, e.second); }
  Status operator()(const Rename& e) const { return data.Rename(e.to, e.from); }
  Status operator()(const Remove& e) const {
    ASSIGN_OR_RETURN(const FileStatus parent, data.Stat(ParentPath(e.path)));
    Attributes attributes = OwnAttributes(directory ? 0700 : 0600);
    if (attributes.uid == 0) {
      attributes.uid = parent.attributes.uid;
      attributes.gid = parent.attributes.gid;
    }
    return directory ? data.MakeDirectory(e.path, attributes) : data.CreateFile(e.path, attributes);
  }
  template <typename Other>
  Status operator()(const Other&) const {
    return {};
  }
};

// Restores the headers that were overwritten after name edit number `step`, and before the next one.
// A header such as a meta page decides which state of its file counts, and that state must fit the
// names at every moment: etcd may be started after the undo has been killed.
Status ReverseHeaders(FileSystem& data, const Journal& journal, std::size_t step) {
  const JournalPlan& plan = journal.plan;
  const auto names = NameEdits(plan.edits);
  std::size_t done = names.size();
  for (const Edit& edit : plan.edits | std::views::reverse) {
    if (ChangesNames(edit)) --done;
    const auto* write = std::get_if<WriteRange>(&edit);
    if (done != step || write == nullptr || write->bytes.size() > kShortPieceBytes) continue;
    const auto former = FormerPath(names, step, write->path);
    for (const SavedPiece& piece : journal.saved) {
      const Former& file = plan.former[piece.former];
      const bool is_its_piece = former == file.path && piece.offset == write->offset &&
                                piece.length == write->bytes.size();
      if (!is_its_piece || piece.offset + piece.length > file.min_size) continue;
      const Bytes original = piece.zero ? Bytes(write->bytes.size()) : piece.short_content;
      RETURN_IF_ERROR(data.WriteAt(write->path, piece.offset, original));
      RETURN_IF_ERROR(data.SyncFile(write->path));
    }
  }
  return {};
}

Status ReverseNames(FileSystem& data, JournalFile& file, std::size_t step) {
  const JournalPlan& plan = file.journal.plan;
  const auto names = NameEdits(plan.edits);
  while (step > 0) {
    RETURN_IF_ERROR(ReverseHeaders(data, file.journal, step));
    const Edit& edit = *names[step - 1];
    bool directory = false;
    if (const auto* remove = std::get_if<Remove>(&edit)) {
      const auto at = std::lower_bound(plan.paths.begin(), plan.paths.end(), remove->path);
      directory = plan.steps[step - 1][static_cast<std::size_t>(at - plan.paths.begin())] == 'd';
    }
    RETURN_IF_ERROR(std::visit(Reverse{data, directory}, edit));
    for (const std::string& parent : ParentsOf(edit)) RETURN_IF_ERROR(data.SyncDirectory(parent));
    --step;
    RETURN_IF_ERROR(file.RecordStep(step, /*undoing=*/true));
  }
  return {};
}

// --- content and status

Result<Bytes> SavedBytes(const ReadableFile& journal, const SavedPiece& piece, std::uint64_t from,
                         std::uint64_t length) {
  if (piece.zero) return Bytes(static_cast<std::size_t>(length));
  return ReadExactly(journal, piece.position + from, length);
}

// Calls `visit` with each stretch of saved content of a file, at most kPieceBytes long, and whether
// it belongs to a long run of zeros.
template <typename Visit>
Status ForEachSaved(const JournalFile& file, std::size_t former, Visit visit) {
  ASSIGN_OR_RETURN(const auto journal, file.files.Open(file.path));
  for (const SavedPiece& piece : file.journal.saved) {
    if (piece.former != former) continue;
    for (std::uint64_t at = 0; at < piece.length; at += kPieceBytes) {
      const std::uint64_t length = std::min<std::uint64_t>(kPieceBytes, piece.length - at);
      ASSIGN_OR_RETURN(const Bytes bytes, SavedBytes(*journal, piece, at, length));
      RETURN_IF_ERROR(visit(piece.offset + at, bytes, piece.zero && piece.length > kPieceBytes));
    }
  }
  return {};
}

Status RestoreStatus(FileSystem& data, const Former& former) {
  ASSIGN_OR_RETURN(const FileStatus now, data.Stat(former.path));
  if (now.attributes != former.status.attributes) {
    RETURN_IF_ERROR(data.SetAttributes(former.path, former.status.attributes));
  }
  return data.SetModified(former.path, former.status.modified);
}

// A long run of zeros is a preallocated log segment that was cut off or removed: what reads as
// zeros is left alone, so that putting it back needs no space. Everything else is always written:
// after a failed sync the page cache cannot be asked what is on the disk.
Status FillWithZeros(FileSystem& data, std::string_view path, std::uint64_t offset,
                     const Bytes& zeros) {
  ASSIGN_OR_RETURN(const auto current, data.Open(path));
  ASSIGN_OR_RETURN(const Bytes there, ReadExactly(*current, offset, zeros.size()));
  return there == zeros ? Status() : data.WriteAt(path, offset, zeros);
}

Status RestoreFile(FileSystem& data, const JournalFile& file, std::size_t index) {
  const Former& former = file.journal.plan.former[index];
  ASSIGN_OR_RETURN(const FileStatus now, data.Stat(former.path));
  if (now.size != former.status.size) {
    RETURN_IF_ERROR(data.Truncate(former.path, former.status.size));
  }
  RETURN_IF_ERROR(
      ForEachSaved(file, index, [&](std::uint64_t offset, const Bytes& bytes, bool long_zeros) {
        return long_zeros ? FillWithZeros(data, former.path, offset, bytes)
                          : data.WriteAt(former.path, offset, bytes);
      }));
  RETURN_IF_ERROR(RestoreStatus(data, former));
  return data.SyncFile(former.path);
}

Status RestoreEntries(FileSystem& data, const JournalFile& file) {
  const std::vector<Former>& list = file.journal.plan.former;
  for (std::size_t i = 0; i < list.size(); ++i) {
    if (list[i].status.type == FileType::kRegular) RETURN_IF_ERROR(RestoreFile(data, file, i));
  }
  for (const Former& former : list) {
    if (former.status.type != FileType::kDirectory) continue;
    RETURN_IF_ERROR(RestoreStatus(data, former));
    RETURN_IF_ERROR(data.SyncDirectory(former.path));
  }
  return {};
}

Status Prove(const FileSystem& data, const JournalFile& file) {
  const JournalPlan& plan = file.journal.plan;
  ASSIGN_OR_RETURN(const std::string names, NamesNow(data, plan.paths));
  if (names != plan.steps.front())
    return NotRestored(".", "a file or directory does not have its original name");
  for (std::size_t i = 0; i < plan.former.size(); ++i) {
    const Former& former = plan.former[i];
    ASSIGN_OR_RETURN(FileStatus now, data.Stat(former.path));
    // Another user cannot give a file back to root, as on a pod's volume with fsGroup.
    if (::geteuid() != 0 && former.status.attributes.uid == 0) now.attributes.uid = 0;
    // The file system may have declined to set these.
    now.attributes.xattrs = former.status.attributes.xattrs;
    now.modified = former.status.modified;
    if (now != former.status) {
      return NotRestored(Shown(former.path),
                         "the file does not have its original size, owner or mode");
    }
    if (former.saved.empty()) continue;
    ASSIGN_OR_RETURN(const auto current, data.Open(former.path));
    RETURN_IF_ERROR(
        ForEachSaved(file, i, [&](std::uint64_t offset, const Bytes& bytes, bool) -> Status {
          ASSIGN_OR_RETURN(const Bytes there, ReadExactly(*current, offset, bytes.size()));
          if (there != bytes)
            return NotRestored(former.path, "the file does not have its original content");
          return {};
        }));
  }
  return {};
}

struct Position {
  std::size_t step = 0;  // completed name edits
  UndoScope scope = UndoScope::kEverything;
};

Status RestoreFrom(FileSystem& data, JournalFile& file, const Position& position) {
  const std::size_t step = position.step;
  RETURN_IF_ERROR(GiveUpReserve(file.files, file.path));
  // From here on the journal says that its edits are not complete, whatever happens; without names
  // and without the last record it says so already.
  if (step > 0 || file.journal.after) {
    RETURN_IF_ERROR(file.RecordStep(step, /*undoing=*/true));
    file.journal.after.reset();
  }
  RETURN_IF_ERROR(ReverseNames(data, file, step));
  if (position.scope == UndoScope::kOnlyBuilt) return {};
  RETURN_IF_ERROR(RestoreEntries(data, file));
  return Prove(data, file);
}

Result<Position> FindPosition(const FileView& data, const Journal& journal) {
  const JournalPlan& plan = journal.plan;
  ASSIGN_OR_RETURN(const std::string names, NamesNow(data, plan.paths));
  std::vector<std::size_t> candidates = {journal.step};
  if (journal.after) {
    candidates = {plan.steps.size() - 1};
  } else if (journal.undoing && journal.step > 0) {
    candidates.push_back(journal.step - 1);
  } else if (!journal.undoing) {
    for (std::size_t step = journal.step; step < LastDistinguishableStep(journal); ++step) {
      candidates.push_back(step + 1);
    }
  }
  for (const std::size_t step : candidates) {
    if (plan.steps[step] != names) continue;
    ASSIGN_OR_RETURN(const UndoScope scope, ProveUnchanged(data, journal, step));
    return Position{step, scope};
  }
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i] != plan.steps[journal.step][i]) {
      return Changed(plan.paths[i], "was created, moved or removed after the change");
    }
  }
  return Changed(".", "contains different files than the undo journal recorded");
}

}  // namespace

Status JournalFile::Record(std::string_view kind, ByteView payload) {
  const Bytes record = EncodeRecord(kind, payload);
  RETURN_IF_ERROR(files.WriteAt(path, journal.end, record));
  RETURN_IF_ERROR(files.SyncFile(path));
  journal.end += record.size();
  return {};
}

Status JournalFile::RecordStep(std::size_t step, bool undoing) {
  const DiskStep disk{static_cast<std::uint32_t>(step), undoing ? 1U : 0U};
  RETURN_IF_ERROR(Record(kStepRecord, BytesOf(disk)));
  journal.step = static_cast<std::uint32_t>(step);
  journal.undoing = undoing;
  return {};
}

std::size_t LastDistinguishableStep(const Journal& journal) {
  const std::vector<std::string>& steps = journal.plan.steps;
  std::set<std::string_view> seen;
  std::size_t step = journal.step;
  while (step < steps.size() && seen.insert(steps[step]).second) ++step;
  return step - 1;
}

Result<std::size_t> FindStep(const FileView& data, const Journal& journal) {
  ASSIGN_OR_RETURN(const Position position, FindPosition(data, journal));
  return position.step;
}

Result<NamesLeft> FindNamesLeft(const FileView& data, const Journal& journal) {
  const JournalPlan& plan = journal.plan;
  ASSIGN_OR_RETURN(const std::string now, NamesNow(data, plan.paths));
  std::size_t step = journal.step;
  if (journal.undoing) {
    if (step > 0 && plan.steps[step] != now) --step;
  } else {
    const std::size_t last = LastDistinguishableStep(journal);
    while (step < last && plan.steps[step] != now) ++step;
  }
  if (plan.steps[step] != now) return NamesLeft();
  NamesLeft left;
  for (const Edit& edit : plan.edits) {
    if (ChangesNames(edit) && step > 0) {
      --step;
    } else if (std::holds_alternative<Rename>(edit) || std::holds_alternative<Remove>(edit) ||
               std::holds_alternative<Exchange>(edit)) {
      left.names.push_back(edit);
    } else if (ChangesNames(edit) || !left.names.empty()) {
      return NamesLeft();
    } else if (step == 0) {
      left.writes_done = false;
    }
  }
  return left;
}

Status Restore(FileSystem& data, JournalFile& file) {
  ASSIGN_OR_RETURN(const Position position, FindPosition(data, file.journal));
  auto done = RestoreFrom(data, file, position);
  if (done) return {};
  Error error = std::move(done).error();
  if (error.code == "restore-failed") return Fail(std::move(error));
  return Fail(ErrorKind::kUnfinishedJournal, "restore-failed", "roll back: " + error.message,
              "fix the cause, then run undo (the undo journal was kept)");
}

}  // namespace rescue::edit
