#include "rescue/live/local/directories.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "rescue/advice/node/kinds.h"
#include "rescue/common/base/holders.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/step_list.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/live/local/process.h"
#include "rescue/live/local/remote_mounts.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/repair/datadir/node_for_data.h"

namespace rescue::live {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kGone = " (deleted)";  // as the kernel marks them

// The machine as the scan needs it: a listing has only the subdirectories, is bounded, and is not
// remembered.
class DirectoryTree final : public FileView {
 public:
  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    return files_->Open(path);
  }
  Result<FileStatus> Stat(std::string_view path) const override { return files_->Stat(path); }
  Result<std::vector<DirectoryEntry>> List(std::string_view below_root) const override {
    constexpr std::size_t kMaxEntries = 100'000;
    const std::string path = fmt::format("/{}", below_root);
    const std::unique_ptr<DIR, int (*)(DIR*)> stream(::opendir(path.c_str()), ::closedir);
    if (!stream) return FailErrno("list", path, errno);
    const int fd = ::dirfd(stream.get());
    std::vector<DirectoryEntry> entries;
    struct stat status{};
    // On most file systems, two links mean that there is no subdirectory. Others always report one.
    if (::fstat(fd, &status) == 0 && status.st_nlink == 2) return entries;
    for (std::size_t count = 0; count < kMaxEntries; ++count) {
      errno = 0;
      // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream
      const dirent* const entry = ::readdir(stream.get());
      if (entry == nullptr && errno != 0) return FailErrno("list", path, errno);
      if (entry == nullptr) return entries;
      const bool is_directory = entry->d_type == DT_DIR ||
                                (entry->d_type == DT_UNKNOWN &&
                                 ::fstatat(fd, entry->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
                                 S_ISDIR(status.st_mode));
      if (is_directory) entries.push_back({entry->d_name, FileType::kDirectory});
    }
    return FailErrno("list", path, EFBIG);
  }

 private:
  std::unique_ptr<FileView> files_ = MachineFiles();
};

node::ScanResult ScanMachine(std::chrono::milliseconds time) {
  const DirectoryTree tree;
  // A container has the node's root in /host, and its own files are of no interest.
  const std::string top(tree.Stat("host/var/lib") ? node::kHostRoot : "");
  node::ScanLimits limits{.time = time};
  for (const std::string& path : host::RemoteMountPoints()) {
    limits.network_mounts.insert(path.substr(1));
  }
  return node::ScanForData(node::NodeFiles(tree, node::KindOf("kubeadm"), top), top, limits);
}

// A link or a bind mount shows the same directory twice. The entry that is in use stays.
void DropAliases(std::vector<node::DataDirectory>& entries) {
  using node::Role;
  std::ranges::stable_partition(entries, [](auto& entry) { return entry.role == Role::kInUse; });
  std::set<std::pair<dev_t, ino_t>> seen;
  std::erase_if(entries, [&](const node::DataDirectory& entry) {
    const bool has_data =
        entry.role == Role::kInUse || entry.role == Role::kSetAside || entry.role == Role::kUnknown;
    struct stat status{};
    return has_data && ::stat(entry.path().c_str(), &status) == 0 &&
           !seen.emplace(status.st_dev, status.st_ino).second;
  });
}

struct OpenFile {
  std::string path;  // where it was
  std::string open;  // "/proc/812/fd/9"
};

// Of the member's own: an etcd also deletes files that it no longer needs.
std::vector<OpenFile> DeletedFiles(pid_t process, const std::string& directory) {
  std::vector<OpenFile> files;
  std::error_code error;
  for (auto entry = host::EntriesOf(fmt::format("/proc/{}/fd", process));
       entry != fs::directory_iterator(); entry.increment(error)) {
    std::string opened = fs::read_symlink(entry->path(), error);
    const std::size_t member = opened.rfind("/member/");
    if (!opened.ends_with(kGone) || member == std::string::npos) continue;
    opened.resize(opened.size() - kGone.size());
    const std::string name = opened.substr(member + 1);
    if (name != etcd::kBackendPath && ParentPath(name) != etcd::kLogDirectory) continue;
    // Deleting a mount point detaches its mount, such as one for systemd's ReadWritePaths=. The
    // paths of its files then begin at the mount.
    if (member == 0) opened.insert(0, node::ArgumentsOf(process).data_dir);
    // A container may have this directory at another path, and another directory at this path.
    std::string path = JoinPath(directory, name);
    if (node::IsSamePlace(process, opened, path) && !fs::exists(path, error)) {
      files.push_back({std::move(path), entry->path()});
    }
  }
  return files;
}

// Files that were deleted under a running etcd: as long as it lives, it has their only copy. The
// error has the commands that put them back.
Status RefuseDeleted(const std::string& directory) {
  std::set<std::string_view> programs;
  for (const node::NodeKind& kind : node::NodeKinds()) programs.insert(kind.program);
  for (const std::string_view program : programs) {
    for (const pid_t process : host::ProcessesNamed(program)) {
      const auto files = DeletedFiles(process, directory);
      const bool has_backend = std::ranges::any_of(
          files, [](const OpenFile& file) { return file.path.ends_with(etcd::kBackendPath); });
      if (!has_backend) continue;
      // It stands still while they are copied.
      std::string save = fmt::format("kill -STOP {}", process);
      for (const OpenFile& file : files) {
        const std::string path = ShellWord(file.path);
        save += fmt::format(" && mkdir -p {} && cp --preserve=all {} {}",
                            ShellWord(ParentPath(file.path)), file.open, path);
      }
      const Steps steps = {{.sentence = "copy the open files back, then let etcd restart",
                            .command = fmt::format("{} && kill -9 {}", save, process),
                            .action = Action::kRestart}};
      return WithSteps(
          Fail(ErrorKind::kRefused, "deleted-files",
               fmt::format("cannot open {}: {} was deleted, and the only remaining copy is held "
                           "open by {}: do not stop that process",
                           directory, etcd::kBackendPath, host::ProcessName(process)),
               InOneLine(steps)),
          steps);
    }
  }
  return {};
}

}  // namespace

Result<datadir::Target> OpenDirectory(const std::string& data_directory,
                                      const std::string& journal_directory,
                                      const std::string& log_directory) {
  RETURN_IF_ERROR(host::RefuseDeadMount(data_directory));
  std::error_code error;
  // The directory itself may have been deleted.
  const std::string real_path = fs::weakly_canonical(fs::absolute(data_directory, error), error);
  if (!error) RETURN_IF_ERROR(RefuseDeleted(real_path));
  return datadir::OpenDirectory(data_directory, journal_directory, log_directory,
                                node::RunningEtcds());
}

datadir::Target DescribeMissingDirectory(const std::string& data_directory) {
  datadir::Target target;
  target.name = data_directory;
  target.argument = ShellWord(data_directory);
  std::error_code error;
  node::Layout& layout = target.node.emplace().layout;
  layout = node::LayoutOnMachine(*MachineFiles(), fs::absolute(data_directory, error).string());
  target.places.host = datadir::NodeOnMachine(layout, layout.host);
  target.other_directories = node::TakeInventory(*MachineFiles(), {node::RunningEtcds()}).in_use();
  std::erase(target.other_directories, "/" + layout.data_directory);
  return target;
}

Result<node::Inventory> SearchMachine(const ScanRequest& scan) {
  const auto scan_once = [&] {
    static const node::ScanResult kScan = ScanMachine(scan.time);
    return kScan;
  };
  const auto files = MachineFiles();
  const WatchedView watched(*files);
  const std::vector<node::Running> running = node::RunningEtcds();
  node::Inventory search = node::TakeInventory(
      watched, {running, node::FindLockedDirectories(), scan_once, scan.is_forced});
  DropAliases(search.entries);
  const Status read = watched.WasRead();
  const bool was_denied = (!read && read.error().code == "permission") ||
                          (search.scan.lacks_permission && ::geteuid() != 0);
  if (!was_denied || !search.with_data().empty()) return search;
  return Fail(ErrorKind::kUsage, "permission",
              "cannot search for etcd's data directory: permission denied for some of the possible "
              "locations",
              HintForDeniedAccess());
}

std::vector<std::string> DirectoriesWithData() {
  const auto search = SearchMachine();
  return search ? search->with_data() : std::vector<std::string>();
}

}  // namespace rescue::live
