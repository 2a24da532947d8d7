#include "rescue/repair/datadir/original_files.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/advice/node/data_scan.h"
#include "rescue/common/base/activity.h"
#include "rescue/common/base/file_holes.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/common/edit/executor.h"
#include "rescue/repair/datadir/etcd_user.h"
#include "rescue/repair/datadir/full_disk.h"

namespace rescue::datadir {
namespace {

constexpr std::string_view kOriginalInNote = "; original ";
constexpr std::string_view kUnfinishedOriginal = "partial";
constexpr std::string_view kCopiedDirectories[] = {etcd::kSnapDirectory, etcd::kLogDirectory};

// The directory that holds the copies.
struct OriginalsPlace {
  std::unique_ptr<RealFileSystem> files;
  std::string directory;  // in `files`
  std::string path;       // on this machine, or in the volume

  std::string PathOf(std::string_view name) const { return JoinPath(directory, name); }
};

// Returns the directory above the data, or nullptr if a copy cannot be there on the same volume.
Result<std::unique_ptr<RealFileSystem>> OpenUsableParent(const Target& target,
                                                         const std::filesystem::path& data) {
  if (!data.has_filename()) return nullptr;
  const std::string above = data.parent_path().string();
  // A volume is read-only until it is opened for the change.
  if (target.volume == nullptr && ::access(above.c_str(), R_OK | W_OK | X_OK) != 0) {
    if (errno == EACCES || errno == EPERM || errno == EROFS) return nullptr;
    return FailErrno("examine", Printable(above, 4096), errno);
  }
  ASSIGN_OR_RETURN(auto parent, target.volume != nullptr
                                    ? target.volume->OpenAsRoot(CleanPath(above))
                                    : RealFileSystem::OpenRoot(above));
  ASSIGN_OR_RETURN(const auto outer, parent->IdentityOf(""));
  ASSIGN_OR_RETURN(const auto inner, target.places.directory->IdentityOf(""));
  if (outer.device != inner.device) return nullptr;
  return parent;
}

Result<OriginalsPlace> FindOriginalsPlace(const Target& target) {
  std::error_code error;
  const std::filesystem::path data =
      target.volume != nullptr ? std::filesystem::path("/" + target.node->layout.data_directory)
                               : std::filesystem::canonical(target.name, error);
  if (error) return FailErrno("examine", Printable(target.name, 4096), error.value());
  const std::string suffix(node::kOriginalsSuffix);
  ASSIGN_OR_RETURN(auto parent, OpenUsableParent(target, data));
  if (parent)
    return OriginalsPlace{std::move(parent), data.filename().string() + suffix,
                          data.string() + suffix};
  ASSIGN_OR_RETURN(auto inside, target.places.directory->OpenBelow(""));
  return OriginalsPlace{std::move(inside), suffix, (data / suffix).string()};
}

bool RewritesOrDropsData(const etcd::Findings& findings, const etcd::Plan& plan) {
  if (plan.nothing_to_do() || plan.facts.kept.source == etcd::Kept::Source::kInterruptedRestore) {
    return false;
  }
  const bool cuts_record = findings.log && findings.log->end.kind > raftlog::LogEndKind::kTorn;
  return plan.strategy != etcd::Strategy::kForceNewCluster || !findings.amends.empty() ||
         findings.recovery.gaps.revision != 0 || plan.database.compaction || plan.facts.counted ||
         plan.facts.loss.entries > 0 || cuts_record;
}

Result<std::vector<std::string>> ListMemberFiles(const FileView& data) {
  std::vector<std::string> paths;
  for (const std::string_view directory : kCopiedDirectories) {
    const auto entries = data.List(directory);
    if (!entries && IsNotFound(entries.error())) continue;
    RETURN_IF_ERROR(entries);
    for (const auto& [name, type] : *entries) {
      if (type == FileType::kRegular) paths.push_back(JoinPath(directory, name));
    }
  }
  return paths;
}

Result<std::uint64_t> SizeOfCopy(const FileView& data) {
  constexpr std::uint64_t kBytesPerName = 8 * kKiB;
  ASSIGN_OR_RETURN(const auto paths, ListMemberFiles(data));
  std::uint64_t bytes = 0;
  for (const std::string& path : paths) {
    ASSIGN_OR_RETURN(const auto file, data.Open(path));
    bytes += FindTrailingHole(*file, 0) + kBytesPerName;
  }
  return bytes;
}

// The plan, its journal and etcd come first. A clone needs as much, once etcd has rewritten it.
Result<std::uint64_t> MeasureMissingSpace(const Target& target, const etcd::Plan& plan) {
  ASSIGN_OR_RETURN(const auto need, edit::ComputeSpaceNeed(*target.data, plan.edits));
  ASSIGN_OR_RETURN(std::uint64_t needed, SizeOfCopy(*target.data));
  const bool keeps_wal = plan.strategy != etcd::Strategy::kRestore;
  needed += need.journal_storage() + SpaceForStartupCopy(target) +
            SpaceToStart(*target.data, {keeps_wal, keeps_wal});
  for (const edit::Growth& growth : need.growth) needed += growth.bytes;
  ASSIGN_OR_RETURN(const DiskSpace space, target.places.directory->SpaceFor(EtcdUidOf(target)));
  return etcd::Excess(needed, space.free);
}

// The kernel shares the blocks where the file system can.
Status CopyBytes(const ReadableFile& from, FileSystem& files, const std::string& to,
                 const ByteRange& range, Activity& activity) {
  constexpr std::uint64_t kPiece = 16 * kMiB;
  for (std::uint64_t at = range.offset; at < range.end(); at += kPiece) {
    const std::uint64_t length = std::min(kPiece, range.end() - at);
    const std::uint64_t copied = files.CopyRange(from, to, at, length);
    ASSIGN_OR_RETURN(const Bytes rest, ReadExactly(from, at + copied, length - copied));
    if (!rest.empty()) RETURN_IF_ERROR(files.WriteAt(to, at + copied, rest));
    files.StartWriting(to, at, length);
    activity.Advance(length);
  }
  return {};
}

// The free pages that cannot be read stay holes.
Status CopyMemberFile(const FileView& data, const std::string& path, const etcd::Findings& findings,
                      FileSystem& files, const std::string& to, Activity& activity) {
  ASSIGN_OR_RETURN(const auto from, data.Open(path));
  ASSIGN_OR_RETURN(const FileStatus status, data.Stat(path));
  RETURN_IF_ERROR(files.CreateFile(to, KeptBeside(data, 0600)));
  RETURN_IF_ERROR(files.Truncate(to, from->size()));
  std::uint64_t at = 0;
  if (const auto& check = findings.CheckAsFound(); check && path == findings.backend_path) {
    for (const bolt::PageRun& run : check->unreadable_free) {
      const std::uint64_t start = run.first * check->meta.page_size;
      RETURN_IF_ERROR(CopyBytes(*from, files, to, {at, start - at}, activity));
      at = start + run.count * check->meta.page_size;
    }
  }
  RETURN_IF_ERROR(
      CopyBytes(*from, files, to, {at, etcd::Excess(FindTrailingHole(*from, at), at)}, activity));
  RETURN_IF_ERROR(files.SetModified(to, status.modified));
  return files.SyncFile(to);
}

// The copy gets its name only when all of it is durable.
Status CopyMember(const FileView& data, const etcd::Findings& findings, const OriginalsPlace& place,
                  const std::string& name) {
  FileSystem& files = *place.files;
  const std::string top = place.PathOf(kUnfinishedOriginal);
  const std::string directories[] = {place.directory, top, JoinPath(top, "member"),
                                     JoinPath(top, etcd::kSnapDirectory),
                                     JoinPath(top, etcd::kLogDirectory)};
  for (const std::string& directory : directories) {
    ASSIGN_OR_RETURN(const bool exists, Exists(files, directory));
    if (!exists) RETURN_IF_ERROR(files.MakeDirectory(directory, KeptBeside(data, 0700)));
  }
  ASSIGN_OR_RETURN(const auto paths, ListMemberFiles(data));
  ASSIGN_OR_RETURN(const std::uint64_t bytes, SizeOfCopy(data));
  Activity activity("copying the member's files", bytes);
  for (const std::string& path : paths) {
    RETURN_IF_ERROR(CopyMemberFile(data, path, findings, files, JoinPath(top, path), activity));
  }
  for (const std::string& directory : directories | std::views::reverse) {
    RETURN_IF_ERROR(files.SyncDirectory(directory));
  }
  RETURN_IF_ERROR(files.SyncDirectory(""));
  RETURN_IF_ERROR(files.Rename(top, place.PathOf(name)));
  return files.SyncDirectory(place.directory);
}

// Removes only what CopyMember makes. What is missing already is no obstacle.
void RemoveCopy(const OriginalsPlace& place, std::string_view name) {
  FileSystem& files = *place.files;
  const std::string top = place.PathOf(name);
  if (!files.Stat(place.directory)) return;
  // A part of a copy must never have the name of a whole one.
  const std::string partial = place.PathOf(kUnfinishedOriginal);
  if (top != partial && files.Stat(top)) {
    RemoveCopy(place, kUnfinishedOriginal);
    if (!files.Rename(top, partial) || !files.SyncDirectory(place.directory)) return;
  }
  for (const std::string_view directory : kCopiedDirectories) {
    const std::string path = JoinPath(partial, directory);
    for (const auto& entry : files.List(path).value_or(std::vector<DirectoryEntry>())) {
      (void)files.Remove(JoinPath(path, entry.name));
    }
    (void)files.Remove(path);
  }
  (void)files.Remove(JoinPath(partial, "member"));
  (void)files.Remove(partial);
  (void)files.SyncDirectory(files.Remove(place.directory) ? "" : place.directory);
}

// Undo promises the times of the data directory and of its parent, too.
Status KeepingTime(const OriginalsPlace& place, const std::function<Status()>& change) {
  ASSIGN_OR_RETURN(const FileStatus before, place.files->Stat(""));
  Status changed = change();
  (void)place.files->SetModified("", before.modified);
  (void)place.files->SyncDirectory("");
  return changed;
}

// The note comes from a file, so only a number counts.
std::string OriginalNamedIn(std::string_view note) {
  const std::size_t at = note.find(kOriginalInNote);
  const std::string_view name = at == note.npos ? "" : note.substr(at + kOriginalInNote.size());
  return std::string(name.find_first_not_of("0123456789") == name.npos ? name : "");
}

}  // namespace

Status PlanOriginal(const Target& target, const etcd::Findings& findings, etcd::Plan& plan) {
  if (!RewritesOrDropsData(findings, plan)) return {};
  ASSIGN_OR_RETURN(const std::uint64_t missing, MeasureMissingSpace(target, plan));
  if (missing > 0) {
    plan.warnings.emplace_back(fmt::format(
        "there is no way back once etcd has started, because a copy of the member's files needs "
        "{} more space",
        FormatSize(missing)));
    return {};
  }
  ASSIGN_OR_RETURN(const OriginalsPlace place, FindOriginalsPlace(target));
  std::uint64_t number = 1;
  for (;; ++number) {
    ASSIGN_OR_RETURN(const bool is_taken,
                     Exists(*place.files, place.PathOf(std::to_string(number))));
    if (!is_taken) break;
  }
  plan.original = std::to_string(number);
  plan.facts.kept.original = Printable(fmt::format("{}/{}", place.path, number), 4096) +
                             (target.volume != nullptr ? " on the volume" : "");
  return {};
}

Status KeepOriginal(const Target& target, const etcd::Findings& findings, const etcd::Plan& plan) {
  if (plan.original.empty()) return {};
  ASSIGN_OR_RETURN(const OriginalsPlace place, FindOriginalsPlace(target));
  Status copied = KeepingTime(place, [&] {
    RemoveCopy(place, kUnfinishedOriginal);
    const bool is_taken = place.files->Stat(place.PathOf(plan.original)).has_value();
    Status status = CopyMember(*target.data, findings, place, plan.original);
    if (!status) RemoveCopy(place, is_taken ? kUnfinishedOriginal : plan.original);
    return status;
  });
  if (!copied) {
    copied.error().message =
        fmt::format("cannot copy the member's files to {}: {}; nothing was changed",
                    plan.facts.kept.original, copied.error().message);
  }
  return copied;
}

std::string JournalNoteOf(const etcd::Plan& plan) {
  return fmt::format("{}{}{}", etcd::Name(plan.strategy),
                     plan.original.empty() ? "" : kOriginalInNote, plan.original);
}

void RemoveOriginal(const Target& target, std::string_view journal_note) {
  const std::string name = OriginalNamedIn(journal_note);
  if (name.empty()) return;
  const auto place = FindOriginalsPlace(target);
  // With an undo journal of its own, the copy has been repaired in turn, and may be the better data.
  if (!place || place->files->Stat(place->PathOf(name + std::string(kJournalSuffix)))) return;
  (void)KeepingTime(*place, [&] {
    RemoveCopy(*place, name);
    return Status();
  });
}

Steps RestoreOriginalStep(const Target& target, std::string_view journal_note) {
  const std::string name = OriginalNamedIn(journal_note);
  const auto place = FindOriginalsPlace(target);
  if (name.empty() || !place || !place->files->Stat(place->PathOf(name))) return {};
  const std::string path = fmt::format("{}/{}", place->path, name);
  if (target.volume != nullptr) {
    return {{.sentence = fmt::format("the files from before the repair are in {} on the volume; on "
                                     "the node, undo prints the command that restores them",
                                     Printable(path, 4096))}};
  }
  std::vector<CommandOption> options = target.options;
  options.push_back({"--from", path});
  return {{.sentence = "to start over from the files as they were before the repair, and lose "
                       "every write since, stop etcd on all members and run",
           .command = RescueCommand("apply", target.argument, std::move(options)),
           .action = Action::kRestore}};
}

}  // namespace rescue::datadir
