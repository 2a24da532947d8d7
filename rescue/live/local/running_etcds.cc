#include "rescue/live/local/running_etcds.h"

#include <filesystem>
#include <fstream>

#include "rescue/advice/node/inventory.h"
#include "rescue/common/base/holders.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/mount_table.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/live/local/process.h"
#include "rescue/live/local/remote_mounts.h"

namespace rescue::node {
namespace {

namespace fs = std::filesystem;

// Words that end with a zero byte, as /proc has them.
std::vector<std::string> ReadWords(const std::string& path) {
  std::vector<std::string> words;
  std::ifstream file(path);
  for (std::string word; std::getline(file, word, '\0');) words.push_back(std::move(word));
  return words;
}

// What a container runtime leaves beside each of its containers, whoever has asked for it (kubelet,
// Docker, podman, ctr, Talos).
bool IsInContainer(std::string process) {
  for (int above = 0; above < 16 && process != "0" && process != "1"; ++above) {
    std::ifstream file(fmt::format("/proc/{}/status", process));
    process = "0";
    for (std::string line; std::getline(file, line);) {
      if (line.starts_with("Name:\tcontainerd-shim") || line.starts_with("Name:\tconmon"))
        return true;
      if (line.starts_with("PPid:\t")) process = line.substr(6);
    }
  }
  return false;
}

bool SharesMountNamespace(const fs::path& process) {
  std::error_code error;
  const auto own = fs::read_symlink("/proc/self/ns/mnt", error);
  return !error && fs::read_symlink(process / "ns/mnt", error) == own;
}

// Whether a process is this node's: it sees the same files, or a container runtime has started it.
bool IsOfThisNode(pid_t id) {
  const fs::path process = fmt::format("/proc/{}", id);
  if (SharesMountNamespace(process)) return true;
  const std::string groups = ReadTextOrEmpty(process / "cgroup");
  if (groups == ReadTextOrEmpty("/proc/self/cgroup")) return false;
  constexpr std::string_view kRuntimes[] = {"kubepods", "docker", "crio", "cri-containerd",
                                            "libpod"};
  return IsInContainer(process.filename()) ||
         std::ranges::any_of(kRuntimes, [&](auto runtime) { return groups.contains(runtime); });
}

// Of the mounts that cover a path, the last one is on top. In a chroot, none may cover it.
const MountEntry* FindTopMount(const std::vector<MountEntry>& mounts, std::string_view path) {
  const MountEntry* top = nullptr;
  for (const MountEntry& mount : mounts) {
    const bool covers = After(path, mount.target).has_value();
    if (covers && (top == nullptr || mount.target.size() >= top->target.size())) top = &mount;
  }
  return top;
}

// Returns the path from the root of the mount's file system.
std::string PathOnDevice(const MountEntry& mount, std::string_view path) {
  constexpr std::string_view kDeleted = "//deleted";  // marks a mounted directory that is gone
  std::string_view root = mount.root;
  if (root.ends_with(kDeleted)) root.remove_suffix(kDeleted.size());
  return NormalPath(fmt::format("{}/{}", root, *After(path, mount.target)));
}

// Where this process has a directory of another one, which may live in a container; "" where it
// cannot be seen.
std::string PathHere(pid_t process, std::string path) {
  if (path.empty()) return {};
  const std::string seen = SeenBy(process, path);
  if (!path.starts_with('/')) {
    std::error_code error;
    path = fs::read_symlink(fmt::format("/proc/{}/cwd", process), error) / path;
  }
  path = fs::path(path).lexically_normal();
  if (path.size() > 1 && path.ends_with('/')) path.pop_back();
  const auto theirs = MountsIn(fmt::format("/proc/{}/mountinfo", process));
  const MountEntry* const top = FindTopMount(theirs, path);
  if (top != nullptr && host::IsRemoteFileSystem(top->type) &&
      !host::Responds(SeenBy(process, top->target))) {
    return {};
  }
  const auto is_it = [&](const std::string& here) {
    std::error_code error;
    return fs::equivalent(seen, here, error);
  };
  if (is_it(path)) return fs::canonical(path);
  if (top == nullptr) return {};
  const std::string on_device = PathOnDevice(*top, path);
  // A pod's volume is mounted twice, and only its place below the pod tells whose it is.
  auto mounts = MountsIn("/proc/self/mountinfo");
  std::ranges::stable_partition(
      mounts, [](const MountEntry& mount) { return mount.target.contains("/kubelet/pods/"); });
  for (const MountEntry& mount : mounts) {
    const auto rest = mount.device == top->device ? After(on_device, mount.root) : std::nullopt;
    if (!rest) continue;
    std::string here = NormalPath(fmt::format("{}/{}", mount.target, *rest));
    if (is_it(here)) return here;
  }
  return {};
}

// Like PathHere, but a file that was deleted is located through the nearest directory that exists.
std::string FilePathHere(pid_t process, const fs::path& path) {
  std::error_code error;
  const bool is_missing = !fs::exists(SeenBy(process, path), error) && !error;
  if (!is_missing || !path.has_filename()) return PathHere(process, path);
  const std::string parent =
      FilePathHere(process, path.has_parent_path() ? path.parent_path() : ".");
  return parent.empty() ? "" : (fs::path(parent) / path.filename()).string();
}

// Reads only the names of the open files, because their file systems may hang.
std::vector<std::string> FindOpenDataDirectories(pid_t process) {
  constexpr std::string_view kDatabase = "/member/snap/db";
  std::vector<std::string> directories;
  bool has_wal = false;
  std::error_code error;
  for (auto entry = host::EntriesOf(fmt::format("/proc/{}/fd", process));
       entry != fs::directory_iterator(); entry.increment(error)) {
    const std::string path = fs::read_symlink(entry->path(), error);
    has_wal = has_wal || path.ends_with(".wal");
    if (path.ends_with(kDatabase)) {
      directories.push_back(path.substr(0, path.size() - kDatabase.size()));
    }
  }
  return has_wal ? directories : std::vector<std::string>();
}

void ReadMemberFromData(LocalMember& member) {
  const auto data = RealFileSystem::OpenRoot(member.directory);
  const auto findings =
      data ? etcd::Inspect(**data, {.check_backend = false, .progress = {}, .recover = false})
           : Fail(data.error());
  const auto identity = findings ? etcd::Identify(*findings, "") : Fail(findings.error());
  if (!identity) return;
  member.name = identity->self.name;
  member.peer_urls = identity->self.peer_urls;
  for (const raftlog::Member& other : identity->others) {
    std::ranges::copy(other.peer_urls, std::back_inserter(member.listed_urls));
  }
}

}  // namespace

std::string SeenBy(pid_t process, const std::string& path) {
  return fmt::format("/proc/{}/{}{}", process, path.starts_with('/') ? "root" : "cwd/", path);
}

bool IsSamePlace(pid_t process, const std::string& opened, const std::string& here) {
  const auto locate = [](const fs::path& viewer, const std::string& path) {
    const auto mounts = MountsIn(viewer / "mountinfo");
    const MountEntry* const top = FindTopMount(mounts, path);
    return top == nullptr ? std::pair(dev_t{0}, path)
                          : std::pair(top->device, PathOnDevice(*top, path));
  };
  // Within one namespace, the kernel shows an open file's path from the reader's root directory.
  const std::string other = fmt::format("/proc/{}", process);
  return locate(SharesMountNamespace(other) ? "/proc/self" : other, opened) ==
         locate("/proc/self", here);
}

Manifest ArgumentsOf(pid_t process) {
  Variables environment;
  for (const std::string& variable : ReadWords(fmt::format("/proc/{}/environ", process))) {
    const std::size_t equals = variable.find('=');
    if (equals != std::string::npos)
      environment[variable.substr(0, equals)] = variable.substr(equals + 1);
  }
  const std::string place = fmt::format("process {}", process);
  Manifest arguments =
      ManifestOf(ReadWords(fmt::format("/proc/{}/cmdline", process)), environment, place);
  if (arguments.config_file.empty()) return arguments;
  const std::string text = ReadTextOrEmpty(SeenBy(process, arguments.config_file));
  return ParseManifest(text, arguments.config_file, ManifestForm::kYaml).value_or(arguments);
}

// etcd looks for these subcommands in its first argument (server/etcdmain/main.go).
bool IsProxy(pid_t process) {
  const auto command = ReadWords(fmt::format("/proc/{}/cmdline", process));
  return command.size() > 1 && (command[1] == "grpc-proxy" || command[1] == "gateway");
}

// A pod's cgroup has its UID, with underscores for dashes if systemd manages the cgroups.
pid_t SandboxOf(const EtcdPod& pod) {
  std::string for_systemd = "pod" + pod.uid;
  std::ranges::replace(for_systemd, '-', '_');
  std::optional<std::pair<std::uint64_t, pid_t>> oldest;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator("/proc", error)) {
    const std::string name = entry.path().filename();
    if (name.find_first_not_of("0123456789") != std::string::npos) continue;
    const std::string groups = ReadTextOrEmpty(entry.path() / "cgroup");
    if (!groups.contains("pod" + pod.uid) && !groups.contains(for_systemd)) continue;
    // After the name in parentheses, the start time is field 20 (proc_pid_stat(5)).
    const std::string status = ReadTextOrEmpty(entry.path() / "stat");
    const auto fields = WordsOf(status.substr(status.rfind(')') + 1));
    // CRI-O's monitor is in the pod's cgroup, but in the node's network.
    if (fields.size() < 20 || status.contains("(conmon)")) continue;
    const std::pair found(std::uint64_t{std::strtoull(fields[19].c_str(), nullptr, 10)},
                          static_cast<pid_t>(std::stol(name)));
    oldest = std::min(oldest.value_or(found), found);
  }
  return oldest ? oldest->second : 0;
}

std::vector<Running> RunningEtcds() {
  std::vector<Running> running;
  for (const pid_t process : host::ProcessesNamed("etcd")) {
    if (!IsOfThisNode(process) || IsProxy(process)) continue;
    Running etcd;
    etcd.process = process;
    etcd.manifest = ArgumentsOf(process);
    const std::string& named = etcd.manifest.data_dir;
    etcd.data_directory = PathHere(process, named.empty() ? UsualDirectory(etcd.manifest) : named);
    etcd.log_directory = PathHere(process, etcd.manifest.wal_dir);
    if (etcd.data_directory.size() < 2) continue;
    etcd.data_directory.erase(0, 1);
    if (!etcd.log_directory.empty()) etcd.log_directory.erase(0, 1);
    for (const auto& [flag, path] : etcd.manifest.tls) {
      const std::string here = FilePathHere(process, path);
      if (!here.empty()) etcd.tls[flag] = here.substr(1);
    }
    running.push_back(std::move(etcd));
  }
  return running;
}

std::vector<std::string> FindLockedDirectories() {
  std::vector<std::string> directories;
  for (const pid_t process : host::FindFlockHolders()) {
    if (host::ProgramOf(process) == "etcd-rescue") continue;
    for (const std::string& seen : FindOpenDataDirectories(process)) {
      const std::string here = IsOfThisNode(process) ? PathHere(process, seen) : "";
      if (here.size() > 1) directories.push_back(here);
    }
  }
  return directories;
}

std::vector<LocalCluster> FindClusters(const std::vector<std::string>& directories) {
  if (directories.empty()) return {};
  return FindLocalClusters(*MachineFiles(), directories, RunningEtcds(),
                           directories.size() > 1 ? MemberReader(ReadMemberFromData) : nullptr);
}

LocalCluster FindLocalCluster(const std::string& directory) {
  const auto files = MachineFiles();
  const std::vector<Running> running = RunningEtcds();
  std::vector<std::string> directories = TakeInventory(*files, {running}).in_use();
  // The node may know the directory by another path.
  std::error_code error;
  const auto known = std::ranges::find_if(
      directories, [&](const std::string& path) { return fs::equivalent(path, directory, error); });
  const std::string own =
      known != directories.end() ? *known : NormalPath(fs::absolute(directory, error).string());
  directories.insert(directories.begin(), own);
  return std::move(FindLocalClusters(*files, directories, running).front());
}

}  // namespace rescue::node
