#include "rescue/repair/datadir/data_dir.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "rescue/advice/node/certificates.h"
#include "rescue/advice/node/inventory.h"
#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/holders.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/mounted_file_system.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/common/edit/without_exchange.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/etcd/raftlog/snap.h"
#include "rescue/repair/datadir/ephemeral_data.h"
#include "rescue/repair/datadir/interrupted_apply.h"
#include "rescue/repair/datadir/node_for_data.h"
#include "rescue/repair/datadir/wal_dir.h"

namespace rescue::datadir {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kJournalSuffix = ".etcd-rescue";

// Who it is, and how it is stopped here.
std::unexpected<Error> InUse(std::string_view path, const UniqueFd& fd, const node::Node& host) {
  struct stat status{};
  (void)::fstat(fd.get(), &status);
  const pid_t locker = host::LockerOf(status.st_dev, status.st_ino);
  const std::string who = locker == 0 ? "" : host::ProcessName(locker);
  if (locker != 0 && host::ProgramOf(locker) != host.kind->program) {
    return Fail(
        ErrorKind::kRefused, "in-use",
        fmt::format("cannot lock {}: it is locked by {}, which is not etcd", path, who),
        fmt::format(
            "wait for that process to exit, or stop it with `kill {}`; then run this command again",
            locker));
  }
  const Prose stop = node::StopCommand(host).InProse();
  const Prose hint = stop.empty() ? "stop etcd, then run this command again"
                                  : Offer("stop etcd: {}; when {}, run this command again", stop,
                                          node::HowToSeeStop(host));
  if (locker != 0) {
    return Fail(ErrorKind::kRefused, "in-use",
                fmt::format("cannot lock {}: etcd is running: {}", path, who), hint);
  }
  return Fail(
      ErrorKind::kRefused, "in-use",
      fmt::format("cannot lock {}: the process that holds the lock is not visible here, so it runs "
                  "in another container or on another machine",
                  path),
      "if another machine has mounted this volume, stop the process there. Otherwise " + hint);
}

bool WouldBlock() { return errno == EWOULDBLOCK || errno == EAGAIN || errno == EACCES; }

Result<UniqueFd> LockSegment(const RealFileSystem& files, const std::string& path,
                             DataLock::Kind kind, const node::Node& node) {
  const bool exclusive = kind == DataLock::Kind::kExclusive;
  ASSIGN_OR_RETURN(UniqueFd fd, files.OpenDescriptor(path, exclusive ? O_RDWR : O_RDONLY));
  struct flock lock{};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  if (::fcntl(fd.get(), exclusive ? F_OFD_SETLK : F_OFD_GETLK, &lock) == 0) {
    if (exclusive || lock.l_type == F_UNLCK) return fd;
    return InUse(path, fd, node);
  }
  // Where the kernel lacks these locks, etcd uses flock for its WAL too.
  if (errno == EINVAL) return LockBackend(files, path, exclusive ? LOCK_EX : LOCK_SH, node);
  return WouldBlock() ? InUse(path, fd, node) : FailErrno("lock", path, errno);
}

Result<JournalPlace> PlaceOnMachine(const fs::path& directory) {
  const fs::path absolute = fs::absolute(directory).lexically_normal();
  fs::path clean = absolute.has_filename() ? absolute : absolute.parent_path();
  JournalPlace place;
  place.directory = clean.filename().string();
  place.display_path = clean.string();
  ASSIGN_OR_RETURN(place.files, RealFileSystem::OpenRoot(clean.parent_path().string()));
  return place;
}

// Where no file of the node says which directory etcd uses: main and events are of two clusters,
// and a copy is not.
Result<node::Layout> FindLayout(const FileView& volume, const std::string& data_directory) {
  auto found = node::FindLayout(volume, data_directory);
  if (found || found.error().code != "ambiguous-data-directory") return found;
  ASSIGN_OR_RETURN(auto all, node::FindLayouts(volume));
  std::set<const node::NodeKind*> kinds;
  std::set<std::uint64_t> clusters;
  for (const node::Layout& one : all) {
    const auto ids =
        raftlog::ReadMetadata(volume, JoinPath(one.data_directory, etcd::kLogDirectory));
    if (!ids || !kinds.insert(one.host.kind).second || !clusters.insert(ids->cluster_id).second) {
      return found;
    }
  }
  for (std::size_t i = 1; i < all.size(); ++i) all[0].others.push_back(all[i].data_directory);
  return std::move(all[0]);
}

// The data directory "/" names a volume that is the data directory itself.
Result<std::optional<node::Layout>> FindEmptied(const FileView& volume,
                                                const std::string& data_directory) {
  if (data_directory.empty()) return node::FindEmptiedLayout(volume);
  const std::string named = PathBelowRoot(data_directory);
  if (named.empty() && !node::FindLayouts(volume).value_or(std::vector<node::Layout>()).empty()) {
    return std::nullopt;
  }
  return node::FindEmptiedLayout(volume, named);
}

Result<NodeFacts> ReadNodeFacts(const FileView& volume, const std::string& data_directory,
                                const std::optional<node::Layout>& beside, bool may_be_emptied) {
  NodeFacts facts;
  auto found = FindLayout(volume, PathBelowRoot(data_directory));
  if (!found && found.error().code == "no-data-directory" && may_be_emptied) {
    ASSIGN_OR_RETURN(auto emptied, FindEmptied(volume, data_directory));
    if (emptied && volume.Stat(emptied->data_directory)) found = *std::move(emptied);
  }
  ASSIGN_OR_RETURN(facts.layout, std::move(found));
  const bool is_of_this = beside && beside->data_directory == facts.layout.data_directory;
  if (is_of_this && !facts.layout.etcd) {
    auto others = std::move(facts.layout.others);
    facts.layout = *beside;
    facts.layout.others = std::move(others);
  }
  facts.warnings = facts.layout.unread;
  std::ranges::copy(facts.layout.warnings, std::back_inserter(facts.warnings));
  ASSIGN_OR_RETURN(facts.node_state, node::ReadNodeState(volume, facts.layout));
  for (const auto& problem : facts.node_state.problems) facts.warnings.push_back(problem);
  return facts;
}

// The same for a directory of this machine, and the data directories that are in use beside it.
NodeFacts ReadMachineFacts(const fs::path& directory, std::span<const node::Running> running,
                           std::vector<std::string>& others) {
  const auto files = MachineFiles();
  std::string path = directory;
  const node::Inventory search = node::TakeInventory(*files, {running});
  others = search.in_use();
  // The node may know it by a link, and a pod's volume by the place that tells its pod.
  for (const std::string& known : search.All()) {
    std::error_code error;
    if (!files->Stat(known.substr(1)) || !fs::equivalent(known, directory, error)) continue;
    path = known;
    std::erase(others, known);
  }
  NodeFacts facts;
  facts.layout = node::LayoutOnMachine(*files, path, running);
  if (facts.layout.instead.empty() && !node::HoldsMember(*files, facts.layout.data_directory)) {
    facts.layout.instead = PathBelowRoot(node::FindMeantDirectory(search, facts.layout));
  }
  facts.warnings = facts.layout.unread;
  std::ranges::copy(facts.layout.warnings, std::back_inserter(facts.warnings));
  return facts;
}

void SetPlaces(Target& target, std::unique_ptr<RealFileSystem> directory, LogPlace log) {
  target.places.directory = directory.get();
  target.places.log = log.files.get();
  target.places.log_path = std::move(log.display_path);
  if (!log.files) {
    target.data = std::move(directory);
    return;
  }
  target.data = std::make_unique<MountedFileSystem>(
      std::move(directory), std::string(etcd::kLogDirectory), std::move(log.files));
}

Status RefuseJournalInside(const Target& target) {
  return RefuseInside(target.places, *target.journal.files, target.journal.directory,
                      target.journal.display_path);
}

}  // namespace

Status RefuseInside(const DataPlaces& places, const RealFileSystem& files, std::string_view path,
                    std::string_view shown) {
  ASSIGN_OR_RETURN(const auto way, files.WayTo(path));
  // Each by itself: one of them may also be mounted, or linked to, somewhere else.
  std::vector parts = {places.directory->IdentityOf("member"),
                       places.directory->IdentityOf(etcd::kSnapDirectory),
                       places.directory->IdentityOf(etcd::kLogDirectory)};
  if (places.log != nullptr) parts.push_back(places.log->IdentityOf(""));
  for (const auto& part : parts) {
    if (!part && !IsNotFound(part.error())) return Fail(part.error());
    if (!part || std::ranges::find(way, *part) == way.end()) continue;
    return Fail(ErrorKind::kRefused, "inside-member",
                fmt::format("cannot use {}: the path is inside the member's own data", shown),
                "choose a path outside member/ and the WAL directory; if this is a backup, copy it "
                "elsewhere first");
  }
  return {};
}

Result<UniqueFd> LockBackend(const RealFileSystem& files, std::string_view path, int operation,
                             const node::Node& host) {
  // NFS grants an exclusive lock only on a file that is open for writing.
  ASSIGN_OR_RETURN(UniqueFd fd,
                   files.OpenDescriptor(path, operation == LOCK_EX ? O_RDWR : O_RDONLY));
  if (::flock(fd.get(), operation | LOCK_NB) == 0) return fd;
  if (WouldBlock()) return InUse(path, fd, host);
  return FailErrno("lock", path, errno);
}

Result<UniqueFd> LockDirectory(const DataPlaces& places) {
  ASSIGN_OR_RETURN(UniqueFd fd, places.directory->OpenDescriptor("", O_RDONLY | O_DIRECTORY));
  // etcd needs no lock on a directory, so a file system need not offer one.
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) == 0 || IsNotOffered(errno) || errno == EBADF) {
    return fd;
  }
  return Fail(ErrorKind::kRefused, "in-use",
              "cannot lock the data directory: another etcd-rescue process is using it",
              "wait for that process to finish");
}

Fact IsLocked(const DataPlaces& places, std::string_view database) {
  const auto fd = places.directory->OpenDescriptor(database, O_RDONLY);
  if (!fd) return IsNotFound(fd.error()) ? Fact::No() : Fact::Unknown();
  if (::flock(fd->get(), LOCK_SH | LOCK_NB) == 0) return Fact::No();
  return errno == EWOULDBLOCK ? Fact::Yes() : Fact::Unknown();
}

// The database is released after the WAL. An etcd that waits for the database locks the WAL next,
// and exits if that fails.
void DataLock::Release() noexcept {
  while (!held_.empty()) held_.pop_back();
}

DataLock& DataLock::operator=(DataLock&& other) noexcept {
  if (this != &other) {
    Release();
    held_.swap(other.held_);
  }
  return *this;
}

Result<DataLock> DataLock::Take(const DataPlaces& places, Kind kind) {
  DataLock lock;
  if (kind == Kind::kExclusive) {
    // There may be no database to lock yet.
    ASSIGN_OR_RETURN(UniqueFd directory, LockDirectory(places));
    lock.held_.push_back(std::move(directory));
  }
  std::vector<std::string> backends = {std::string(etcd::kBackendPath)};
  // A database that was received from the leader may replace the current one.
  const auto snaps = raftlog::ListSnaps(*places.directory, etcd::kSnapDirectory);
  if (!snaps && !IsNotFound(snaps.error())) return Fail(snaps.error());
  if (snaps) {
    for (const std::uint64_t index : snaps->database_indexes) {
      backends.push_back(JoinPath(etcd::kSnapDirectory, raftlog::FormatSnapDatabaseName(index)));
    }
  }
  for (const std::string& path : backends) {
    auto held = LockBackend(*places.directory, path, kind == Kind::kExclusive ? LOCK_EX : LOCK_SH,
                            places.host);
    if (!held && IsNotFound(held.error())) continue;
    if (!held) return Fail(std::move(held).error());
    lock.held_.push_back(*std::move(held));
  }
  const RealFileSystem& files = places.log != nullptr ? *places.log : *places.directory;
  const std::string directory =
      places.log != nullptr ? std::string() : std::string(etcd::kLogDirectory);
  const auto entries = files.List(directory);
  if (!entries) {
    if (IsNotFound(entries.error())) return lock;
    return Fail(entries.error());
  }
  for (const auto& entry : *entries) {
    if (entry.type != FileType::kRegular || !raftlog::ParseSegmentName(entry.name)) continue;
    ASSIGN_OR_RETURN(UniqueFd fd,
                     LockSegment(files, JoinPath(directory, entry.name), kind, places.host));
    lock.held_.push_back(std::move(fd));
  }
  return lock;
}

namespace {

// Where somebody named a neighbour of the data directory, or what holds it.
Status CheckIsDataDirectory(const RealFileSystem& files, const fs::path& directory) {
  ASSIGN_OR_RETURN(const bool has_member, Exists(files, "member"));
  if (has_member) return {};
  const auto refuse = [&](std::string_view hint) {
    return Fail(ErrorKind::kUsage, "not-a-data-directory",
                fmt::format("{} is not an etcd data directory: it has no member/ subdirectory",
                            directory.string()),
                hint);
  };
  const std::pair<const char*, fs::path> near[] = {{"snap/db", directory.parent_path()},
                                                   {"etcd/member", directory / "etcd"},
                                                   {"lib/etcd/member", directory / "lib/etcd"}};
  for (const auto& [sign, meant] : near) {
    ASSIGN_OR_RETURN(const bool there, Exists(files, sign));
    if (!there) continue;
    if (meant == directory.parent_path() && directory.filename() != "member") {
      const std::string word = ShellWord(directory.string());
      return refuse(
          fmt::format("the directory looks like a copy of member/: run `mkdir {0}.etcd && mv {0} "
                      "{0}.etcd/member`, then specify {0}.etcd",
                      word));
    }
    return refuse(fmt::format("did you mean {}?", ShellWord(meant.string())));
  }
  return {};
}

}  // namespace

Result<Target> OpenDirectory(const std::string& data_directory,
                             const std::string& journal_directory, const std::string& log_directory,
                             std::span<const node::Running> running) {
  std::error_code error;
  const fs::path directory = fs::canonical(data_directory, error);
  if (error && error != std::errc::no_such_file_or_directory) {
    return FailErrno("open data directory", data_directory, error.value());
  }
  if (error) {
    return Fail(ErrorKind::kUsage, "not-found",
                fmt::format("open data directory {}: {}", data_directory, error.message()),
                "specify etcd's --data-dir, the directory that contains member/");
  }
  Target target;
  ASSIGN_OR_RETURN(auto files, RealFileSystem::OpenRoot(directory.string()));
  RETURN_IF_ERROR(CheckIsDataDirectory(*files, directory));
  NodeFacts node = ReadMachineFacts(directory, running, target.other_directories);
  ASSIGN_OR_RETURN(LogPlace log,
                   FindLogOnMachine(*files, directory.string(), node.layout, log_directory));
  SetPlaces(target, std::move(files), std::move(log));
  target.places.host = NodeOnMachine(node.layout, NodeForData(node.layout, *target.data));
  target.name = data_directory;
  NoteEphemeralData(target, node);
  if (!node.layout.host.kind->data_directory.empty() || node.layout.etcd ||
      !node.layout.covered_by.empty() || !node.layout.instead.empty() || node.layout.user ||
      !node.layout.faults.empty()) {
    target.node = std::move(node);
  }
  ASSIGN_OR_RETURN(
      target.journal,
      PlaceOnMachine(journal_directory.empty() ? directory.string() + std::string(kJournalSuffix)
                                               : journal_directory));
  RETURN_IF_ERROR(RefuseJournalInside(target));
  target.argument = ShellWord(data_directory);
  if (!log_directory.empty()) {
    target.options.push_back({"--wal-dir", log_directory});
  }
  if (!journal_directory.empty()) {
    target.options.push_back({"--journal", journal_directory});
  }
  return target;
}

Result<Target> OpenVolumeData(const RealFileSystem& volume, const std::string& volume_path,
                              const std::string& data_directory,
                              const std::string& journal_directory,
                              const std::string& log_directory,
                              const std::optional<node::Layout>& beside, bool may_be_emptied) {
  Target target;
  target.volume = &volume;
  // They say where etcd's files are, and whose.
  ASSIGN_OR_RETURN(target.node, ReadAll(*VolumeFiles(volume), [&](const FileView& view) {
                     return ReadNodeFacts(view, data_directory, beside, may_be_emptied);
                   }));
  const node::Layout& layout = target.node->layout;
  target.other_directories = layout.others;
  ASSIGN_OR_RETURN(auto files, volume.OpenAsRoot(layout.data_directory));
  ASSIGN_OR_RETURN(LogPlace log, FindLogOnVolume(volume, *files, layout, log_directory));
  SetPlaces(target, std::move(files), std::move(log));
  target.places.host = NodeForData(layout, *target.data);
  if (auto& clients = target.places.host.clients) {
    clients->chosen =
        node::ChooseClientFiles(*VolumeFiles(volume), layout, /*is_this_machine=*/false);
  }
  if (!journal_directory.empty()) {
    ASSIGN_OR_RETURN(target.journal, PlaceOnMachine(journal_directory));
    RETURN_IF_ERROR(RefuseJournalInside(target));
    return target;
  }
  ASSIGN_OR_RETURN(target.journal.files, RealFileSystem::OpenRoot(volume_path));
  target.journal.directory = layout.data_directory + std::string(kJournalSuffix);
  target.journal.display_path = target.journal.directory + " on the volume";
  return target;
}

Result<std::string> CreateDeletedDirectory(RealFileSystem& volume,
                                           const std::string& data_directory) {
  ASSIGN_OR_RETURN(const auto emptied, ReadAll(*VolumeFiles(volume), [&](const FileView& view) {
                     return FindEmptied(view, data_directory);
                   }));
  if (!emptied) return std::string();
  const std::string& path = emptied->data_directory;
  ASSIGN_OR_RETURN(const bool exists, Exists(*VolumeFiles(volume), path));
  if (exists) return std::string();
  ASSIGN_OR_RETURN(FileStatus parent, volume.Stat(ParentPath(path)));
  parent.attributes.mode = 0700;
  if (emptied->user) {
    parent.attributes.uid = emptied->user->uid;
    parent.attributes.gid = emptied->user->gid;
  }
  RETURN_IF_ERROR(volume.MakeDirectory(path, parent.attributes));
  RETURN_IF_ERROR(volume.SyncDirectory(ParentPath(path)));
  return path;
}

bool StartsPod(const Target& target) {
  const node::Node& host = target.places.host;
  return target.manifest() != nullptr && !target.node->layout.is_mounted &&
         IsStaticPod(*host.kind) &&
         LastName(ParentPath(target.node->layout.manifest)) ==
             LastName(ParentPath(host.manifest.value));
}

namespace {

// Returns the part of a hint that puts the directory `named` in the place of `used`. It is empty
// if a rename cannot do that, or if etcd runs on `used`, or has another cluster's data there.
Prose HowToExchange(const node::Layout& layout, const std::string& used) {
  const std::string named = "/" + layout.data_directory;
  const std::string stop = layout.is_mounted ? "" : node::StopCommand(layout.host).shell;
  struct stat parent{};
  struct stat status{};
  const bool exists = ::lstat(used.c_str(), &status) == 0;
  if (const auto in_use = RealFileSystem::OpenRoot(used)) {
    const auto theirs = raftlog::ReadMetadata(**in_use, etcd::kLogDirectory);
    const auto ours = raftlog::ReadMetadata(*MachineFiles(),
                                            JoinPath(layout.data_directory, etcd::kLogDirectory));
    if (theirs && (!ours || ours->cluster_id != theirs->cluster_id)) return {};
    if (!IsLocked({in_use->get(), nullptr, {}, {}}).is_no()) return {};
  }
  if (ParentPath(named) != ParentPath(used) || ::stat(ParentPath(used).c_str(), &parent) != 0 ||
      (exists && (!S_ISDIR(status.st_mode) || status.st_dev != parent.st_dev))) {
    return {};
  }
  return "; to make the node use the directory that you specified, first run: " +
         AsCommand(fmt::format(
             "{}{}mv -T {} {}", stop.empty() ? "" : fmt::format("{}; ", stop),
             exists ? fmt::format("mv -T {} {} && ", ShellWord(used), ShellWord(used + ".replaced"))
                    : "",
             ShellWord(named), ShellWord(used)));
}

}  // namespace

Status RefuseUnused(const Target& target, const etcd::PlanOptions& options) {
  const node::Node& host = target.places.host;
  if (!host.kind->procedures.refused.empty() && !options.accepted.contains("managed-etcd")) {
    return Overridable(
        Fail(ErrorKind::kRefused, "managed-etcd",
             fmt::format("cannot rescue {}: {}", target.name, host.kind->procedures.refused),
             Offer("[to rescue it anyway, add <--accept> managed-etcd]")));
  }
  if (!target.node || options.accepted.contains("other-directory")) return {};
  const node::Layout& layout = target.node->layout;
  const bool on_disk = target.volume != nullptr;
  const std::string& named = on_disk ? layout.data_directory : target.name;
  if (const std::string& cover = layout.covered_by; !cover.empty()) {
    const bool is_disk = !cover.starts_with('/') || cover.starts_with("/dev/");
    // Docker mounts the volume of a container, and an NFS export is not a disk.
    const bool needs_mount = layout.host.container.is_known() || cover.contains(":/");
    return Overridable(Fail(
        ErrorKind::kRefused, "other-directory",
        fmt::format(
            "cannot rescue {}: etcd's data is on {}, which is normally mounted over this directory",
            named, Printable(cover)),
        Offer("[{} {}; or, to rescue the data underneath the mount point, add <--accept> "
              "other-directory]",
              needs_mount ? Offer("specify a directory on which you have mounted")
              : is_disk   ? Offer("use <--disk>")
                          : Offer("use <--data-dir>"),
              ShellWord(cover))));
  }
  if (layout.instead.empty()) return {};
  const std::string used = (on_disk ? "" : "/") + layout.instead;
  if (!on_disk && !target.data->Stat("member")) {
    return Overridable(
        Fail(ErrorKind::kRefused, "other-directory",
             fmt::format("etcd would not read {}: on this node it uses {}", named, used),
             Offer("specify {}[; or, to use the other directory anyway, add <--accept> "
                   "other-directory]",
                   ShellWord(used))));
  }
  return Overridable(Fail(
      ErrorKind::kRefused, "other-directory",
      fmt::format("cannot rescue {}: this node's etcd uses {}{}", named, used,
                  layout.manifest.empty()
                      ? ""
                      : fmt::format(" ({}{})", on_disk ? "" : "/", layout.manifest)),
      Offer("[{}{}; or, to rescue the specified directory anyway, add <--accept> other-directory]",
            on_disk ? Offer("use <--data-dir> {}", ShellWord(used))
                    : AsCommand("etcd-rescue plan " + ShellWord(used)),
            on_disk ? "" : HowToExchange(layout, used))));
}

Status RefuseLinked(const Target& target, const edit::EditList& edits) {
  const DataPlaces& places = target.places;
  for (const edit::Edit& edit : edits) {
    const auto* write = std::get_if<edit::WriteRange>(&edit);
    if (write == nullptr) continue;
    const std::string in_log = std::string(etcd::kLogDirectory) + "/";
    const bool elsewhere = places.log != nullptr && write->path.starts_with(in_log);
    const RealFileSystem& files = elsewhere ? *places.log : *places.directory;
    const std::string path = elsewhere ? write->path.substr(in_log.size()) : write->path;
    const auto fd = files.OpenDescriptor(path, O_RDONLY);
    // A file that the edits make.
    if (!fd && IsNotFound(fd.error())) continue;
    if (!fd) return Fail(fd.error());
    struct stat status{};
    if (::fstat(fd->get(), &status) != 0) return FailErrno("cannot access", write->path, errno);
    if (status.st_nlink < 2) continue;
    const std::string shown = ShellWord(
        target.volume != nullptr ? JoinPath(target.node->layout.data_directory, write->path)
                                 : JoinPath(elsewhere ? places.log_path : target.name, path));
    return Fail(
        ErrorKind::kRefused, "linked",
        fmt::format("cannot change {}: the file has {} hard links, so its other copies (possibly a "
                    "backup) would change too",
                    write->path, status.st_nlink),
        fmt::format(
            "to replace the hard link with a copy{1}, run: cp -a {0} {0}.own && mv {0}.own {0}",
            shown, target.volume != nullptr ? " in the mounted volume" : ""));
  }
  return {};
}

namespace {

// What only an interrupted restore leaves, and the way on where its journal is lost or too old.
struct LeftBehind {
  std::string_view path;
  std::string_view way;
};
constexpr LeftBehind kLeftBehind[] = {
    {edit::kStartBlocker,
     "if the undo journal is lost, give any directory whose name ends with .before-exchange its "
     "old name back, and only then remove .touch"},
    {etcd::kGuardPath,
     "if the undo journal is lost, use the copy in member/wal/before-restore or a backup"},
    {backup::kFreshMember,
     "if etcd has run since the restore, or the undo journal is lost, move member.new away (it "
     "holds either the old member or an incomplete new one)"}};

}  // namespace

Status RefuseUnfinished(const Target& target, std::optional<etcd::Plan>* finish) {
  ASSIGN_OR_RETURN(auto interrupted, FindInterrupted(target));
  if (interrupted && interrupted->finish && finish != nullptr) {
    *finish = std::move(interrupted->finish);
    return {};
  }
  if (interrupted) {
    const bool finishes = interrupted->finish.has_value();
    StepCommand command =
        RescueCommand(finishes ? "apply" : "undo", target.argument, target.options);
    // An operator at a terminal can be asked.
    if (::isatty(STDIN_FILENO) != 1) command.options.push_back({"--yes"});
    return WithSteps(
        Fail(
            ErrorKind::kUnfinishedJournal, "unfinished-journal",
            fmt::format("an earlier apply was interrupted: its undo journal {} in {} is unfinished",
                        interrupted->journal, target.journal.display_path),
            fmt::format("run `{}` to {}", command,
                        finishes ? "finish renaming the files"
                                 : "roll back the interrupted apply, then plan again")),
        {{.command = command, .action = finishes ? Action::kApply : Action::kUndo}});
  }
  for (const auto& [path, way] : kLeftBehind) {
    ASSIGN_OR_RETURN(const bool there, Exists(*target.data, path));
    // etcd's own file of that name is harmless.
    if (!there || (path == edit::kStartBlocker && !edit::IsStartBlocked(*target.data))) continue;
    const Prose hint =
        Offer("[run undo with the same <--journal> as the interrupted restore]; {}", way);
    return WithSteps(
        Fail(ErrorKind::kUnfinishedJournal, "unfinished-journal",
             fmt::format("an earlier restore was interrupted and left {} behind, but its undo "
                         "journal is not in {}",
                         path, target.journal.display_path),
             hint),
        {{.sentence = hint, .action = Action::kUndo}});
  }
  return {};
}

}  // namespace rescue::datadir
