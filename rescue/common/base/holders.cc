#include "rescue/common/base/holders.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <fstream>

#include "rescue/common/base/mount_table.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::host {
namespace fs = std::filesystem;
namespace {

constexpr std::size_t kMost = 8;  // lines; more would not help anybody

bool IsThisOne(const fs::path& process) { return process.filename() == std::to_string(::getpid()); }

std::string ProcessName(const fs::path& process) {
  return fmt::format(
      "process {} ({})", process.filename().string(),
      IsThisOne(process) ? "this process" : Printable(FirstLine(process / "comm"), 20));
}

// Where a link below /proc/PID leads, as its owner named it.
std::string Shown(const fs::path& link) {
  std::error_code error;
  const fs::path target = fs::read_symlink(link, error);
  return error ? std::string("an unknown path") : Printable(target.string(), 100);
}

void ForEachProcess(const std::function<void(const fs::path&)>& look) {
  for (const auto& entry : EntriesOf("/proc")) {
    const std::string name = entry.path().filename();
    if (name.find_first_not_of("0123456789") == std::string::npos) look(entry.path());
  }
}

pid_t NumberOf(const fs::path& process) {
  return static_cast<pid_t>(std::stol(process.filename()));
}

using Holds = std::function<bool(const struct stat&)>;
Holds IsFile(dev_t device, ino_t inode) {
  return [=](const struct stat& st) { return st.st_dev == device && st.st_ino == inode; };
}

// Those below /proc/PID/fd, or map_files, that lead to such a file, whatever became of its name.
std::vector<fs::path> LinksIn(const fs::path& folder, const Holds& holds) {
  std::vector<fs::path> found;
  for (const auto& entry : EntriesOf(folder)) {
    struct stat st{};
    if (::stat(entry.path().c_str(), &st) == 0 && holds(st)) found.push_back(entry.path());
  }
  return found;
}

// What the kernel says about an open descriptor behind this name, proc_pid_fdinfo(5).
std::string InfoOf(const fs::path& descriptor, std::string_view name) {
  std::ifstream file(descriptor.parent_path().parent_path() / "fdinfo" / descriptor.filename());
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(name)) return line.substr(name.size());
  }
  return {};
}

// The first thing that a process holds: a working or root directory, its program, a descriptor, a
// mapped file, which needs none.
std::string HeldBy(const fs::path& process, const Holds& holds) {
  for (const auto& [name, verb] :
       {std::pair{"cwd", "has its working directory in"},
        std::pair{"root", "has its root directory in"}, std::pair{"exe", "was started from"}}) {
    const fs::path link = process / name;
    struct stat st{};
    if (::stat(link.c_str(), &st) == 0 && holds(st)) {
      return fmt::format("{} {} {}", ProcessName(process), verb, Shown(link));
    }
  }
  for (const auto& [folder, word] : {std::pair{"fd", "open"}, std::pair{"map_files", "mapped"}}) {
    const auto links = LinksIn(process / folder, holds);
    if (links.empty()) continue;
    return fmt::format("{} has {} {}", ProcessName(process), Shown(links.front()), word);
  }
  return {};
}

std::vector<std::string> HeldByAll(const Holds& holds, bool but_this_one = false) {
  std::vector<std::string> holders;
  ForEachProcess([&](const fs::path& process) {
    std::string held = but_this_one && IsThisOne(process) ? "" : HeldBy(process, holds);
    if (!held.empty()) holders.push_back(std::move(held));
  });
  return holders;
}

// The process with a descriptor of such a file about which the kernel says this; 0: there is none.
pid_t FindOwner(const Holds& holds, const std::function<bool(const fs::path& descriptor)>& is_it) {
  pid_t found = 0;
  ForEachProcess([&](const fs::path& process) {
    if (std::ranges::any_of(LinksIn(process / "fd", holds), is_it)) found = NumberOf(process);
  });
  return found;
}

void AddLoops(const std::function<bool(const std::string&)>& over,
              std::vector<std::string>& holders) {
  for (const auto& entry : EntriesOf("/sys/block")) {
    const std::string file = FirstLine(entry.path() / "loop/backing_file");
    if (file.empty() || !over(file)) continue;
    holders.push_back(fmt::format("loop device {} is backed by {}",
                                  entry.path().filename().string(), Printable(file, 100)));
  }
}

// Once for every mount namespace: container runtimes and systemd services have their own.
void AddMounts(dev_t device, std::vector<std::string>& holders) {
  std::set<ino_t> seen;
  ForEachProcess([&](const fs::path& process) {
    struct stat st{};
    if (::stat((process / "ns/mnt").c_str(), &st) != 0 || !seen.insert(st.st_ino).second) return;
    for (const MountEntry& place : MountsIn(process / "mountinfo")) {
      if (place.device != device) continue;
      holders.push_back(fmt::format("mounted on {} (seen by {})", Printable(place.target, 100),
                                    ProcessName(process)));
      return;
    }
  });
}

std::vector<std::string> Cut(std::vector<std::string> holders) {
  if (holders.size() > kMost) {
    const std::size_t more = holders.size() - kMost;
    holders.resize(kMost);
    holders.push_back(fmt::format("and {} more", more));
  }
  return holders;
}

}  // namespace

std::string DeviceWord(dev_t device) {
  return fmt::format("{}:{}", ::major(device), ::minor(device));
}

fs::directory_iterator EntriesOf(const fs::path& folder) {
  std::error_code error;
  return {folder, error};
}

fs::path SysFolderOf(dev_t device) {
  std::error_code error;
  return fs::canonical("/sys/dev/block/" + DeviceWord(device), error);
}

std::string FirstLine(const fs::path& path) {
  std::ifstream file(path);
  std::string line;
  std::getline(file, line);
  return line;
}

std::vector<std::string> HoldersOfMount(const std::string& mount_point) {
  struct stat root{};
  if (::stat(mount_point.c_str(), &root) != 0) return {};
  auto holders = HeldByAll([&](const struct stat& st) { return st.st_dev == root.st_dev; });
  AddLoops([&](const std::string& file) { return file.starts_with(mount_point + "/"); }, holders);
  for (const MountEntry& place : MountsIn("/proc/self/mountinfo")) {
    if (place.target.starts_with(mount_point + "/")) {
      holders.push_back("another file system is mounted on " + Printable(place.target, 100));
    }
  }
  return Cut(std::move(holders));
}

std::vector<std::string> HoldersOfFile(dev_t device, ino_t inode) {
  return Cut(HeldByAll(IsFile(device, inode), /*but_this_one=*/true));
}

std::vector<std::string> HoldersOfDevice(dev_t device) {
  auto holders =
      HeldByAll([&](const struct stat& st) { return S_ISBLK(st.st_mode) && st.st_rdev == device; });
  AddMounts(device, holders);
  for (const auto& entry : EntriesOf("/sys/dev/block/" + DeviceWord(device) + "/holders")) {
    const std::string name = FirstLine(entry.path() / "dm/name");
    holders.push_back(
        fmt::format("device-mapper device {} uses it",
                    name.empty() ? entry.path().filename().string() : Printable(name, 60)));
  }
  const std::string node = "/dev/" + SysFolderOf(device).filename().string();
  AddLoops([&](const std::string& file) { return file == node; }, holders);
  return Cut(std::move(holders));
}

std::string HoldersText(const std::vector<std::string>& holders) {
  if (holders.empty()) return "the process that uses it could not be identified";
  return fmt::format("{}", fmt::join(holders, "; "));
}

std::string ProcessName(pid_t process) {
  return ProcessName(fs::path("/proc") / std::to_string(process));
}

std::string WriterOf(dev_t device, ino_t inode) {
  // Of a partition, the whole disk may be open.
  std::error_code none;
  const fs::path shown = SysFolderOf(device);
  const std::string whole = inode == 0 && fs::exists(shown / "partition", none)
                                ? FirstLine(shown.parent_path() / "dev")
                                : "";
  const auto is_it = [&](const struct stat& st) {
    if (!S_ISBLK(st.st_mode) || inode != 0) return st.st_dev == device && st.st_ino == inode;
    return st.st_rdev == device || DeviceWord(st.st_rdev) == whole;
  };
  const pid_t writer = FindOwner(is_it, [](const fs::path& descriptor) {
    // "0100002", in octal
    const auto flags = std::strtoul(InfoOf(descriptor, "flags:").c_str(), nullptr, 8);
    return (flags & O_ACCMODE) != O_RDONLY && !IsThisOne(descriptor.parent_path().parent_path());
  });
  return writer == 0 ? "" : ProcessName(writer);
}

// "1: FLOCK  ADVISORY  WRITE 812 fd:01:1234 0 EOF" (proc_locks(5))
std::set<pid_t> FindFlockHolders(ino_t inode) {
  std::set<pid_t> holders;
  std::ifstream locks("/proc/locks");
  for (std::string line; std::getline(locks, line);) {
    const auto fields = WordsOf(line);
    if (fields.size() < 6 || fields[1] != "FLOCK" || fields[3] != "WRITE") continue;
    if (inode != 0 && !fields[5].ends_with(fmt::format(":{}", inode))) continue;
    holders.insert(static_cast<pid_t>(std::strtol(fields[4].c_str(), nullptr, 10)));
  }
  return holders;
}

// Only fdinfo shows the holder of an inherited or OFD lock, but it has no locks before Linux 4.1.
pid_t LockerOf(dev_t device, ino_t inode) {
  return FindOwner(IsFile(device, inode), [inode](const fs::path& descriptor) {
    return !InfoOf(descriptor, "lock:").empty() ||
           FindFlockHolders(inode).contains(NumberOf(descriptor.parent_path().parent_path()));
  });
}

std::string ProgramOf(pid_t process) { return FirstLine(fmt::format("/proc/{}/comm", process)); }

}  // namespace rescue::host
