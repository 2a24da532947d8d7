#include "rescue/live/local/remote_mounts.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <mutex>
#include <ranges>

#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/mount_table.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::host {
namespace {

constexpr int kMountTimeoutMs = 500;

// An automount point counts, because entering it mounts something that may be remote.
constexpr std::string_view kRemoteTypes[] = {"nfs",    "nfs4", "cifs", "smb3", "ceph",  "9p",
                                             "lustre", "afs",  "gpfs", "fuse", "autofs"};

// Runs in the child. One that hangs must not keep a pipe or a lock of this program open. statfs(2)
// always asks the server, whereas attributes may be cached.
[[noreturn]] void TouchAndExit(const char* path, int result) {
  constexpr int kUsualDescriptors = 1024;
  (void)::dup2(result, STDIN_FILENO);
  if (::syscall(SYS_close_range, 1U, ~0U, 0U) != 0) {
    for (int fd = 1; fd < kUsualDescriptors; ++fd) (void)::close(fd);
  }
  struct stat status{};
  struct statfs space{};
  (void)::stat(path, &status);
  (void)::statfs(path, &space);
  ::_exit(0);
}

struct ProbedMounts {
  std::mutex mutex;
  std::map<std::string, bool> responds;
};

ProbedMounts& Probed() {
  static ProbedMounts probed;
  return probed;
}

bool HasDeadMount() {
  const std::scoped_lock lock(Probed().mutex);
  return compat::Contains(std::views::values(Probed().responds), false);
}

bool ProbeMount(const std::string& mount_point) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return false;
  const UniqueFd exited(ends[0]);
  UniqueFd held_by_child(ends[1]);
  const std::string inside = mount_point + "/.";
  const pid_t child = ::fork();
  if (child == 0) TouchAndExit(inside.c_str(), held_by_child.get());
  if (child < 0) return false;
  held_by_child = {};
  pollfd entry{exited.get(), POLLIN, 0};
  const bool has_answered = ::poll(&entry, 1, kMountTimeoutMs) == 1;
  // Not even SIGKILL ends every such wait, so a child that hangs is not waited for.
  if (!has_answered) (void)::kill(child, SIGKILL);
  (void)::waitpid(child, nullptr, has_answered ? 0 : WNOHANG);
  return has_answered;
}

}  // namespace

bool IsRemoteFileSystem(std::string_view type) {
  return compat::Contains(kRemoteTypes, type.substr(0, type.find('.')));
}

const std::set<std::string>& RemoteMountPoints() {
  static const std::set<std::string> kPoints = [] {
    std::set<std::string> points;
    // A later entry covers an earlier one.
    for (const MountEntry& mount : MountsIn("/proc/self/mountinfo")) {
      points.erase(mount.target);
      if (IsRemoteFileSystem(mount.type)) points.insert(mount.target);
    }
    return points;
  }();
  return kPoints;
}

bool Responds(const std::string& mount_point) {
  const std::scoped_lock lock(Probed().mutex);
  const auto [answer, is_new] = Probed().responds.try_emplace(mount_point);
  if (is_new) answer->second = ProbeMount(mount_point);
  return answer->second;
}

bool MayTouch(const std::string& path) {
  return !RemoteMountPoints().contains(path) || Responds(path);
}

Status RefuseDeadMount(const std::string& path) {
  if (RemoteMountPoints().empty()) return {};
  std::error_code error;
  const std::string relative = std::filesystem::absolute(path, error).relative_path();
  const auto status = MachineFiles()->Stat(relative);
  if (status || status.error().code != "io" || !HasDeadMount()) return {};
  return Fail(ErrorKind::kOther, "io",
              fmt::format("cannot open {}: it is on a network mount that does not respond",
                          Printable(path, 400)),
              "bring the file server back; `findmnt --real` lists the mounts");
}

}  // namespace rescue::host
