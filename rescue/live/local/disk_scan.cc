#include "rescue/live/local/disk_scan.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bit>
#include <queue>

namespace rescue::live {
namespace {

constexpr unsigned kMaxScanDepth = 9;

// The directories that are scanned in the root. Of any other, only the top is looked at, unless its
// name has one of the words.
constexpr std::string_view kScannedTrees[] = {"var", "srv", "opt", "mnt", "home", "root"};
constexpr std::string_view kScannedWords[] = {"etcd", "data", "docker"};
constexpr std::string_view kSystemTrees[] = {"/proc", "/sys", "/dev", "/run", "/tmp", "/host"};
// These have no data of etcd, or the root file systems of other machines.
constexpr std::string_view kSkippedPaths[] = {
    "/var/log",     "/var/cache",     "/var/tmp",      "/var/spool",        "/var/lib/lxc",
    "/var/lib/lxd", "/var/lib/incus", "/var/lib/dpkg", "/var/lib/machines", "/var/lib/lxcfs"};
// The layers of container images, and other large trees.
constexpr std::string_view kSkippedNames[] = {"overlay", "overlay2", "containerd", "node_modules",
                                              "lost+found"};
// kubeadm saves the data there before an upgrade.
constexpr std::string_view kUpgradeCopies = "/etc/kubernetes/tmp";

struct WaitingDirectory {
  unsigned cost = 0;
  unsigned depth = 0;
  std::string path;  // below the root, with a slash in front

  auto operator<=>(const WaitingDirectory&) const = default;
};

bool IsDirectoryAt(int directory, const char* name) {
  struct stat status{};
  return ::fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(status.st_mode);
}

// Returns the depth that a subdirectory counts as, or nullopt if it is not scanned.
std::optional<unsigned> DepthOf(const WaitingDirectory& parent, std::string_view name) {
  const std::string path = fmt::format("{}/{}", parent.path, name);
  // Rootless Docker and Podman keep their volumes in .local.
  if ((name.starts_with('.') && name != ".local") || compat::Contains(kSkippedNames, name) ||
      compat::Contains(kSkippedPaths, path) || compat::Contains(kSystemTrees, path)) {
    return std::nullopt;
  }
  const bool leads_to_copies = fmt::format("{}/", kUpgradeCopies).starts_with(path + "/");
  if (leads_to_copies) return parent.depth + 1;
  if (!parent.path.empty() && kUpgradeCopies.starts_with(parent.path + "/")) return std::nullopt;
  const auto has_word = [&](std::string_view word) { return name.contains(word); };
  const bool is_whole = !parent.path.empty() || compat::Contains(kScannedTrees, name) ||
                        std::ranges::any_of(kScannedWords, has_word);
  if (!is_whole) return kMaxScanDepth;
  return parent.depth < kMaxScanDepth ? std::optional(parent.depth + 1) : std::nullopt;
}

// A best-first search. A directory costs more the more siblings it has, so that one huge tree cannot
// use up the time before the small ones are done.
class DiskScanner {
 public:
  DiskScanner(const std::string& root, const std::set<std::string>& remote_mounts,
              const ScanLimits& limits)
      : root_(root), remote_mounts_(remote_mounts), limits_(limits) {}

  node::DiskScan Run() && {
    const auto deadline = std::chrono::steady_clock::now() + limits_.time;
    waiting_.emplace();
    while (!waiting_.empty() && std::chrono::steady_clock::now() < deadline) {
      const WaitingDirectory next = waiting_.top();
      waiting_.pop();
      Visit(next);
    }
    if (!waiting_.empty()) scan_.stopped_at.push_back(root_ + ParentPath(waiting_.top().path));
    std::ranges::sort(scan_.found);
    return std::move(scan_);
  }

 private:
  void Visit(const WaitingDirectory& directory) {
    const std::string path = root_ + directory.path;
    if (!directory.path.empty() && remote_mounts_.contains(path)) {
      // One that is named after etcd may well have the data, so the search is incomplete.
      (directory.path.contains("etcd") ? scan_.stopped_at : scan_.network_mounts).push_back(path);
      return;
    }
    const int fd =
        ::open(path.empty() ? "/" : path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) return NoteFailure(path);
    const std::unique_ptr<DIR, int (*)(DIR*)> entries(::fdopendir(fd), ::closedir);
    struct stat status{};
    if (!entries || ::fstat(fd, &status) != 0) {
      NoteFailure(path);
      if (!entries) (void)::close(fd);
      return;
    }
    // On most file systems, two links mean that there is no subdirectory. Others always report one.
    if (status.st_nlink == 2) return;
    if (!remote_mounts_.contains(path + "/member") && IsDirectoryAt(fd, "member") &&
        (IsDirectoryAt(fd, "member/snap") || IsDirectoryAt(fd, "member/wal"))) {
      // A bind mount shows the same directory twice.
      if (seen_.emplace(status.st_dev, status.st_ino).second) scan_.found.push_back(path);
      return;
    }
    if (directory.depth < kMaxScanDepth) Enqueue(directory, ListSubdirectories(*entries, path));
  }

  void NoteFailure(const std::string& path) {
    if (errno == EACCES) scan_.lacks_permission = true;
    if (errno != ENOENT && errno != ENOTDIR && errno != ELOOP) scan_.stopped_at.push_back(path);
  }

  std::vector<std::string> ListSubdirectories(DIR& entries, const std::string& path) {
    std::vector<std::string> names;
    for (std::size_t count = 0; count < limits_.entries_per_directory; ++count) {
      // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread has this stream
      const dirent* const entry = ::readdir(&entries);
      if (entry == nullptr) return names;
      // Opening an entry of unknown type shows what it is.
      if (entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN) names.emplace_back(entry->d_name);
    }
    scan_.stopped_at.push_back(path);
    return names;
  }

  void Enqueue(const WaitingDirectory& parent, const std::vector<std::string>& names) {
    const auto cost = static_cast<unsigned>(std::bit_width(names.size()));
    bool is_complete = true;
    for (const std::string& name : names) {
      const auto depth = DepthOf(parent, name);
      const bool is_likely = name.contains("etcd");
      const bool has_room = waiting_.size() < limits_.waiting_directories + (is_likely ? 1000 : 0);
      is_complete = is_complete && (!depth || has_room);
      if (!depth || !has_room) continue;
      waiting_.push({parent.cost + (is_likely ? 0 : cost), *depth, parent.path + "/" + name});
    }
    if (!is_complete) scan_.stopped_at.push_back(root_ + parent.path);
  }

  const std::string& root_;
  const std::set<std::string>& remote_mounts_;
  const ScanLimits& limits_;
  std::priority_queue<WaitingDirectory, std::vector<WaitingDirectory>, std::greater<>> waiting_;
  std::set<std::pair<dev_t, ino_t>> seen_;
  node::DiskScan scan_;
};

}  // namespace

node::DiskScan ScanForData(const std::string& root, const std::set<std::string>& remote_mounts,
                           const ScanLimits& limits) {
  return DiskScanner(root, remote_mounts, limits).Run();
}

}  // namespace rescue::live
