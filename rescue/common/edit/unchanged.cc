#include "rescue/common/edit/unchanged.h"

#include "rescue/common/edit/built_directory.h"
#include "rescue/common/edit/draft.h"
#include "rescue/common/edit/names.h"

namespace rescue::edit {
namespace {

Status CheckFormerEntries(const FileView& data, const JournalPlan& plan, std::size_t step) {
  const auto names = NameEdits(plan.edits);
  for (const Former& former : plan.former) {
    const auto path = LaterPath(names, 0, step, former.path);
    if (!path) continue;
    const auto status = data.Stat(*path);
    if (!status && !IsNotFound(status.error())) return Fail(status.error());
    if (!status || status->type != former.status.type) {
      return Changed(Shown(*path), "no longer exists");
    }
    if (status->size < former.min_size || status->size > former.max_size) {
      return Changed(Shown(*path),
                     fmt::format("has {} bytes, but the expected size is between {} and {}",
                                 status->size, former.min_size, former.max_size));
    }
  }
  return {};
}

// `path` is where the witnessed file is now.
Status CheckWitness(const FileView& data, const After& witness, const std::string& path) {
  if (witness.written.empty()) return {};
  const auto status = data.Stat(path);
  if (!status && !IsNotFound(status.error())) return Fail(status.error());
  const ByteRange& last = witness.written.back();
  if (!status || status->type != FileType::kRegular || status->size < last.end()) {
    return Changed(path, "was removed, replaced or truncated");
  }
  ASSIGN_OR_RETURN(const Sha256Digest digest, DigestOf(data, path, witness.written));
  return digest == witness.digest ? Status() : Changed(path, "was modified by another process");
}

Status CheckWitnesses(const FileView& data, const JournalPlan& plan, std::size_t step) {
  const auto names = NameEdits(plan.edits);
  for (const After& witness : plan.witnesses) {
    const auto path = LaterPath(names, 0, step, witness.path);
    if (!path) continue;
    RETURN_IF_ERROR(CheckWitness(data, witness, *path));
    // An empty database has no content to compare, and etcd starts on it until a rebuild moves it.
    if (step > 0 || witness.size > 0 || compat::Contains(plan.former, *path, &Former::path)) {
      continue;
    }
    const auto status = data.Stat(*path);
    if (!status && !IsNotFound(status.error())) return Fail(status.error());
    if (status && status->size > 0) return Changed(*path, "was empty before the change");
  }
  return {};
}

// Returns whether each byte is the original one, or one that an edit writes at this offset.
bool IsOriginalOrPlanned(ByteView now, const SavedPiece& piece, const EditList& edits) {
  for (std::size_t i = 0; i < now.size(); ++i) {
    const std::uint64_t at = piece.offset + i;
    const auto writes_it = [&](const Edit& edit) {
      const auto* write = std::get_if<WriteRange>(&edit);
      return write != nullptr && at >= write->offset && at - write->offset < write->bytes.size() &&
             write->bytes[at - write->offset] == now[i];
    };
    const std::byte original = piece.zero ? std::byte{0} : piece.short_content[i];
    if (now[i] != original && std::ranges::none_of(edits, writes_it)) return false;
  }
  return true;
}

// A witness leaves out what the edits overwrite. A repair may overwrite both meta pages of the
// database, and then only these ranges show that etcd has run: it has rewritten both. One foreign
// range proves nothing, because a torn write leaves that too.
Status CheckOverwrittenHeaders(const FileView& data, const Journal& journal, std::size_t step) {
  const auto names = NameEdits(journal.plan.edits);
  std::set<std::size_t> with_foreign_range;
  for (const SavedPiece& piece : journal.saved) {
    const Former& former = journal.plan.former[piece.former];
    const std::uint64_t end = piece.offset + piece.length;
    if (piece.length > kShortPieceBytes || end > std::min(former.min_size, kWitnessBytes)) continue;
    const auto path = LaterPath(names, 0, step, former.path);
    if (!path) continue;
    ASSIGN_OR_RETURN(const auto file, data.Open(*path));
    const auto now = ReadExactly(*file, piece.offset, piece.length);
    // The edits may have been about to overwrite an unreadable sector.
    if (!now && piece.zero) continue;
    if (!now) return Fail(now.error());
    if (IsOriginalOrPlanned(*now, piece, journal.plan.edits)) continue;
    if (!with_foreign_range.insert(piece.former).second) {
      return Changed(*path, "was modified by another process");
    }
  }
  return {};
}

// Returns the final content of the file that edit number `created` creates. Returns nullopt if that
// content may still be incomplete after the last name edit.
std::optional<Bytes> FinalContent(const EditList& edits, std::size_t created, std::size_t step) {
  const auto names = NameEdits(edits);
  const auto& create = std::get<CreateFile>(edits[created]);
  if (step == names.size()) return std::nullopt;
  Bytes content = create.content;
  std::size_t now = step;
  for (const Edit& edit : std::span(edits).subspan(created + 1)) {
    if (ChangesNames(edit)) {
      ++now;
      continue;
    }
    if (LaterPath(names, step, now, create.path) != PathsOf(edit).back()) continue;
    const auto* write = std::get_if<WriteRange>(&edit);
    if (write == nullptr || now == names.size() || write->offset > kMaxContentBytes) {
      return std::nullopt;
    }
    content.resize(std::max<std::size_t>(content.size(), write->offset + write->bytes.size()));
    std::ranges::copy(write->bytes, content.begin() + static_cast<std::ptrdiff_t>(write->offset));
  }
  return content;
}

// After the last name edit, etcd can start on the files that the edits created, such as the new
// database of a rebuild. Those have no witness, and until DONE is written only the edits say what
// they contain.
Status CheckCreatedFiles(const FileView& data, const Journal& journal, std::size_t step) {
  const EditList& edits = journal.plan.edits;
  const auto names = NameEdits(edits);
  if (journal.after || step != names.size()) return {};
  std::size_t done = 0;
  for (std::size_t i = 0; i < edits.size(); ++i) {
    if (ChangesNames(edits[i])) ++done;
    const auto* create = std::get_if<CreateFile>(&edits[i]);
    if (create == nullptr) continue;
    const auto path = LaterPath(names, done, step, create->path);
    const auto content = path ? FinalContent(edits, i, done) : std::nullopt;
    if (!content) continue;
    ASSIGN_OR_RETURN(const auto file, data.Open(*path));
    if (file->size() != content->size()) return Changed(*path, "has changed its size");
    ASSIGN_OR_RETURN(const Bytes now, ReadExactly(*file, 0, content->size()));
    if (now != *content) return Changed(*path, "was modified by another process");
  }
  return {};
}

// The first release's journals have no witnesses. Of an interrupted change, what no edit touches is
// then older than the journal, unless a process has used the data: each start of etcd that comes to
// its log makes the next segment ready, and writes to the backend.
Status CheckUntouched(const FileView& data, const Journal& journal, std::size_t step) {
  const JournalPlan& plan = journal.plan;
  const auto names = NameEdits(plan.edits);
  if (journal.after || !plan.witnesses.empty()) return {};
  ASSIGN_OR_RETURN(const auto files, FilesOfMembers(data, plan));
  for (const std::string& path : files) {
    const auto former = FormerPath(names, step, path);
    if (!former || compat::Contains(plan.former, *former, &Former::path)) continue;
    ASSIGN_OR_RETURN(const FileStatus status, data.Stat(path));
    if (status.modified > journal.modified) return Changed(path, "was modified after the change");
  }
  return {};
}

// A directory that the plan made will be removed: only what the plan put there may be in it.
Status CheckNewDirectories(const FileView& data, const JournalPlan& plan, std::size_t step) {
  const auto names = NameEdits(plan.edits);
  std::set<std::string> known;
  for (const Former& former : plan.former) known.insert(former.path);
  for (std::size_t i = 0; i < step; ++i) {
    const auto* made = std::get_if<MakeDirectory>(names[i]);
    if (made == nullptr) continue;
    const auto path = LaterPath(names, i + 1, step, made->path);
    if (!path) continue;
    ASSIGN_OR_RETURN(const auto entries, data.List(*path));
    for (const DirectoryEntry& entry : entries) {
      const std::string child = JoinPath(*path, entry.name);
      const auto former = FormerPath(names, step, child);
      if (former && !known.contains(*former)) return Changed(child, "was created after the change");
    }
  }
  return {};
}

// `known`: the journal says enough of the content to tell whether the file was used. Then a time
// does not matter: copies keep whole seconds only, or none at all.
Status CheckFile(const FileView& data, const After& file, bool known) {
  const auto status = data.Stat(file.path);
  if (!status && !IsNotFound(status.error())) return Fail(status.error());
  if (!status || status->type != FileType::kRegular) {
    return Changed(file.path, "no longer exists");
  }
  if (status->size != file.size)
    return Changed(file.path, "has a different size than the undo journal recorded");
  if (!known && SecondsOf(status->modified) != SecondsOf(file.modified)) {
    return Changed(file.path, "was modified after the change");
  }
  ASSIGN_OR_RETURN(const Sha256Digest digest, DigestOf(data, file.path, file.written));
  return digest == file.digest
             ? Status()
             : Changed(file.path, "has different content than the undo journal recorded");
}

// Undo removes what a build has made, so it must be unused and contain nothing else. This holds
// during an undo too, because etcd may have run after an undo was killed. The only exception is a
// build that is the last completed step and is either unfinished or being removed: it is still at
// its own path, where etcd does not look.
Status CheckBuilt(const FileView& data, const Journal& journal, std::size_t step) {
  const auto names = NameEdits(journal.plan.edits);
  if (const auto* last = step == 0 ? nullptr : std::get_if<BuildDirectory>(names[step - 1])) {
    const bool is_recorded = std::ranges::any_of(
        journal.built, [&](const After& file) { return file.path.starts_with(last->path + "/"); });
    if (journal.undoing || !is_recorded) --step;
  }
  if (journal.built.empty()) return {};
  std::set<std::string> expected;
  for (const After& built : BuiltAt(journal, step)) {
    RETURN_IF_ERROR(CheckFile(data, built, !built.written.empty()));
    expected.insert(built.path);
  }
  for (std::size_t i = 0; i < step; ++i) {
    const auto* made = std::get_if<CreateFile>(names[i]);
    if (made == nullptr) continue;
    if (const auto path = LaterPath(names, i + 1, step, made->path)) expected.insert(*path);
  }
  for (std::size_t i = 0; i < step; ++i) {
    const auto* build = std::get_if<BuildDirectory>(names[i]);
    if (build == nullptr) continue;
    const auto path = LaterPath(names, i + 1, step, build->path);
    if (!path) continue;
    ASSIGN_OR_RETURN(const auto present, DescribeTree(data, *path));
    for (const After& file : present) {
      if (!expected.contains(file.path)) return Changed(file.path, "was created after the change");
    }
  }
  return {};
}

// Of what was only written to or moved, the witnesses have told: they hold how every file begins.
Status CheckAfter(const FileView& data, const Journal& journal) {
  std::set<std::string> built;
  for (After& file : BuiltAt(journal, journal.plan.steps.size() - 1)) {
    built.insert(std::move(file.path));
  }
  for (const After& after : *journal.after) {
    const bool known =
        built.contains(after.path) ? !after.written.empty() : !journal.plan.witnesses.empty();
    RETURN_IF_ERROR(CheckFile(data, after, known));
  }
  return {};
}

// Returns whether the interrupted change has done nothing but build a directory beside the old files.
bool HasOnlyBuilt(const Journal& journal, std::size_t step) {
  const EditList& edits = journal.plan.edits;
  // An undo may have come back from any later step, and it restores content last.
  if (journal.undoing && !std::ranges::all_of(edits, ChangesNames)) return false;
  const BuildDirectory* build = nullptr;
  std::size_t done = 0;
  for (const Edit& edit : edits) {
    if (!ChangesNames(edit)) return false;
    if (done++ == step) break;
    if (const auto* built = std::get_if<BuildDirectory>(&edit)) {
      build = built;
      continue;
    }
    const auto* create = std::get_if<CreateFile>(&edit);
    if (create == nullptr || build == nullptr || ParentPath(create->path) != build->path) {
      return false;
    }
  }
  return build != nullptr;
}

Status CheckOldFiles(const FileView& data, const Journal& journal, std::size_t step) {
  RETURN_IF_ERROR(CheckFormerEntries(data, journal.plan, step));
  RETURN_IF_ERROR(CheckWitnesses(data, journal.plan, step));
  RETURN_IF_ERROR(CheckOverwrittenHeaders(data, journal, step));
  return CheckUntouched(data, journal, step);
}

}  // namespace

std::unexpected<Error> Changed(std::string_view path, std::string_view reason) {
  return Fail(ErrorKind::kRefused, "changed-since",
              fmt::format("cannot undo: {} {}", Printable(path), reason),
              "undo would destroy newer data or another member's data; to continue from the "
              "current state, run plan (this undo journal does not prevent a new plan)");
}

Result<UndoScope> ProveUnchanged(const FileView& data, const Journal& journal, std::size_t step) {
  const Status old_files = CheckOldFiles(data, journal, step);
  if (!old_files && (old_files.error().code != "changed-since" || !HasOnlyBuilt(journal, step))) {
    return Fail(old_files.error());
  }
  RETURN_IF_ERROR(CheckNewDirectories(data, journal.plan, step));
  RETURN_IF_ERROR(CheckBuilt(data, journal, step));
  RETURN_IF_ERROR(CheckCreatedFiles(data, journal, step));
  if (journal.after) RETURN_IF_ERROR(CheckAfter(data, journal));
  return old_files ? UndoScope::kEverything : UndoScope::kOnlyBuilt;
}

Result<bool> AreOriginalFiles(const FileView& data, const FileView& journals,
                              std::string_view journal_path, const std::vector<Rename>& back) {
  ASSIGN_OR_RETURN(const auto file, journals.Open(journal_path));
  ASSIGN_OR_RETURN(const Journal journal, ReadJournal(*file));
  const JournalPlan& plan = journal.plan;
  for (const Rename& rename : back) {
    const auto former = std::ranges::find(plan.former, rename.to, &Former::path);
    if (former == plan.former.end() || former->status.type != FileType::kRegular) continue;
    ASSIGN_OR_RETURN(const bool is_there, Exists(data, rename.from));
    if (!is_there) continue;
    ASSIGN_OR_RETURN(const FileStatus now, data.Stat(rename.from));
    if (now.size != former->status.size) return false;
    const auto witness = std::ranges::find(plan.witnesses, rename.to, &After::path);
    if (witness == plan.witnesses.end()) {
      if (SecondsOf(now.modified) != SecondsOf(former->status.modified)) return false;
      continue;
    }
    const Status same = CheckWitness(data, *witness, rename.from);
    if (!same && same.error().code != "changed-since") return Fail(same.error());
    if (!same) return false;
  }
  return true;
}

}  // namespace rescue::edit
