#include "rescue/advice/node/data_scan.h"

#include <bit>
#include <queue>

namespace rescue::node {
namespace {

// The number of levels that are scanned below the top, and below a tree that often has data. A
// machine has many trees that are unrelated to etcd, and a disk was chosen by the operator.
constexpr unsigned kLevelsOnMachine = 2;
constexpr unsigned kLevelsOnVolume = 4;
constexpr unsigned kDeepLevels = 8;
constexpr std::size_t kMaxWaitingDirectories = 200'000;  // about 30 MiB

// kubeadm saves the data in the last one before an upgrade.
constexpr std::string_view kDeepTrees[] = {"/var",
                                           "/srv",
                                           "/opt",
                                           "/mnt",
                                           "/home",
                                           "/root",
                                           "/usr/local/etcd",
                                           "/etc/etcd",
                                           "/etc/kubernetes/tmp"};
// One of these in the first two names of a path also makes it such a tree.
constexpr std::string_view kDeepWords[] = {"etcd", "data", "docker"};
// These have no data of etcd, or the root file systems of other machines.
constexpr std::string_view kSkippedPaths[] = {
    "/proc",         "/sys",         "/dev",           "/run",          "/tmp",
    "/host",         "/usr",         "/etc",           "/boot",         "/snap",
    "/nix",          "/var/log",     "/var/cache",     "/var/tmp",      "/var/spool",
    "/var/lib/lxc",  "/var/lib/lxd", "/var/lib/incus", "/var/lib/dpkg", "/var/lib/machines",
    "/var/lib/lxcfs"};
// The layers of container images, and other large trees.
constexpr std::string_view kSkippedNames[] = {"overlay", "overlay2", "containerd", "node_modules",
                                              "lost+found"};

struct WaitingDirectory {
  unsigned cost = 0;
  unsigned levels = 0;  // that are left to scan below it
  std::string path;

  auto operator<=>(const WaitingDirectory&) const = default;
};

bool ListsDirectory(const std::vector<DirectoryEntry>& entries, std::string name) {
  return compat::Contains(entries, DirectoryEntry{std::move(name), FileType::kDirectory});
}

// A best-first search. A directory costs more the more siblings it has, so that one huge tree cannot
// use up the limits before the small ones are done.
class DataScanner {
 public:
  DataScanner(const NodeFiles& files, const std::string& top, const ScanLimits& limits)
      : view_(files.view()), top_(top), limits_(limits) {
    for (const std::string_view tree : kDeepTrees) {
      for (const std::string& path : files.PathsOf(tree)) {
        if (path != top && !ListsDirectory(EntriesOf(view_, ParentPath(path)), LastName(path))) {
          continue;
        }
        waiting_.push({0, kDeepLevels, path});
        skipped_.insert(path);
      }
    }
    if (!skipped_.contains(top)) {
      waiting_.push({0, files.is_machine() ? kLevelsOnMachine : kLevelsOnVolume, top});
    }
    for (const std::string_view path : kSkippedPaths) {
      std::ranges::move(files.PathsOf(path), std::inserter(skipped_, skipped_.end()));
    }
  }

  ScanResult Run() && {
    const auto start = std::chrono::steady_clock::now();
    for (std::size_t count = 0; !waiting_.empty() && count < limits_.directories; ++count) {
      if (limits_.time && std::chrono::steady_clock::now() - start >= *limits_.time) break;
      const WaitingDirectory next = waiting_.top();
      waiting_.pop();
      Visit(next);
    }
    if (!waiting_.empty()) scan_.stopped_at.push_back(ParentPath(waiting_.top().path));
    std::ranges::sort(scan_.found);
    return std::move(scan_);
  }

 private:
  std::vector<DirectoryEntry> List(const std::string& path) {
    if (path != top_ && limits_.network_mounts.contains(path)) {
      // One that is named after etcd may well have the data, so the scan is incomplete.
      (path.contains("etcd") ? scan_.stopped_at : scan_.network_mounts).push_back(path);
      return {};
    }
    auto entries = view_.List(path);
    if (entries) return *std::move(entries);
    if (entries.error().code == "permission") scan_.lacks_permission = true;
    if (!IsNotFound(entries.error())) scan_.stopped_at.push_back(path);
    return {};
  }

  void Visit(const WaitingDirectory& directory) {
    const std::vector<DirectoryEntry> entries = List(directory.path);
    if (ListsDirectory(entries, "member")) {
      const auto member = List(JoinPath(directory.path, "member"));
      if (ListsDirectory(member, "snap") || ListsDirectory(member, "wal")) {
        return scan_.found.push_back(directory.path);
      }
    }
    const auto cost = static_cast<unsigned>(std::bit_width(entries.size()));
    for (const auto& [name, type] : entries) {
      std::string path = JoinPath(directory.path, name);
      if (type != FileType::kDirectory || IsSkipped(path, name)) continue;
      // Past the limit, only a directory named after etcd and its subdirectories are scanned.
      if (directory.levels == 0 && !name.contains("etcd")) continue;
      const unsigned levels = directory.levels == 0 ? 1 : directory.levels - 1;
      if (waiting_.size() >= kMaxWaitingDirectories) {
        return scan_.stopped_at.push_back(directory.path);
      }
      const bool is_deep =
          (directory.path == top_ || ParentPath(directory.path) == top_) &&
          std::ranges::any_of(kDeepWords, [&](auto word) { return LastName(path).contains(word); });
      waiting_.push({directory.cost + (name.contains("etcd") ? 0 : cost),
                     is_deep ? kDeepLevels : levels, std::move(path)});
    }
  }

  bool IsSkipped(const std::string& path, const std::string& name) const {
    // Rootless Docker and Podman keep their volumes in .local.
    return (name.starts_with('.') && name != ".local") || compat::Contains(kSkippedNames, name) ||
           skipped_.contains(path);
  }

  const FileView& view_;
  const std::string& top_;
  const ScanLimits& limits_;
  std::set<std::string> skipped_;
  std::priority_queue<WaitingDirectory, std::vector<WaitingDirectory>, std::greater<>> waiting_;
  ScanResult scan_;
};

}  // namespace

ScanResult ScanForData(const NodeFiles& files, const std::string& top, const ScanLimits& limits) {
  return DataScanner(files, top, limits).Run();
}

}  // namespace rescue::node
