#include "rescue/unlock/disk/block_device.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <filesystem>
#include <thread>

#include "rescue/common/base/holders.h"
#include "rescue/common/base/mount_table.h"
#include "rescue/unlock/disk/btrfs_mounts.h"
#include "rescue/unlock/disk/leftovers.h"

namespace rescue::disk {

namespace fs = std::filesystem;
namespace {

std::unexpected<Error> InUse(const std::string& path, const std::string& by, const Prose& way) {
  return Fail(ErrorKind::kRefused, "disk-in-use", fmt::format("{} is in use: {}", path, by),
              way + ", then run this command again");
}

// Who has it open says no more than that.
std::string WayToSee(const std::string& path) {
  return fmt::format("stop the process that uses the disk (find it with `fuser -v {}`)",
                     ShellWord(path));
}

bool IsSwap(dev_t device, const SystemPaths& system) {
  const auto swaps = ReadMountTable(system.swaps, MountTableFormat::kSwaps);
  return swaps && std::ranges::any_of(*swaps, [&](const MountEntry& swap) {
           struct stat st{};
           return ::stat(swap.source.c_str(), &st) == 0 && S_ISBLK(st.st_mode) &&
                  st.st_rdev == device;
         });
}

void FindUser(const std::string& name, const std::string& path, const SystemPaths& system,
              DiskState& state) {
  const auto mounts = MountsIn(system.mountinfo);
  const auto mount = std::ranges::find(mounts, state.device, &MountEntry::device);
  if (const auto target = mount != mounts.end() ? mount->target : FindBtrfsMount(name, system)) {
    state.in_use = "mounted on " + Printable(*target);
    state.way = *target == "/" ? Offer(
                                     "this machine runs from the specified disk[: omit <--disk> to "
                                     "work on the local etcd]")
                               : AsCommand("umount " + ShellWord(*target));
    return;
  }
  if (IsSwap(state.device, system)) {
    state.in_use = "used as swap";
    state.way = "swapoff " + ShellWord(path);
    return;
  }
  for (const auto& entry : host::EntriesOf(fs::path(system.class_block) / name / "holders")) {
    const std::string holder = entry.path().filename();
    const fs::path shown = fs::path(system.class_block) / holder / "dm";
    const std::string mapping = host::FirstLine(shown / "name");
    state.in_use = mapping.empty() ? "held by " + holder
                                   : fmt::format("held by {} ({})", holder, Printable(mapping));
    const pid_t owner = OwnerOf(mapping);
    const bool is_crypt = host::FirstLine(shown / "uuid").starts_with("CRYPT-");
    if (owner != 0) {
      state.way = fmt::format("wait for {} to finish", host::ProcessName(owner));
    } else if (!mapping.empty()) {
      state.way = AsCommand(fmt::format("{} {}", is_crypt ? "cryptsetup close" : "dmsetup remove",
                                        ShellWord(mapping)));
    } else {
      state.way =
          holder.starts_with("md") ? "mdadm --stop /dev/" + holder : WayToSee("/dev/" + holder);
    }
    return;
  }
}

Status LookAtBlockDevice(int fd, const std::string& path, const SystemPaths& system,
                         DiskState& state) {
  if (::ioctl(fd, BLKGETSIZE64, &state.size) != 0) {
    return FailErrno("get the size of", path, errno);
  }
  int read_only = 0;
  if (::ioctl(fd, BLKROGET, &read_only) != 0)
    return FailErrno("get the read-only flag of", path, errno);
  state.read_only = read_only != 0;
  // /dev/disk/by-id/... and /dev/mapper/... lead to the name that the kernel uses.
  FindUser(host::SysFolderOf(state.device).filename(), path, system, state);
  return {};
}

// As QEMU does for its image files, and respected by it.
bool Lock(int fd, bool writable) {
  struct flock lock{};
  lock.l_type = writable ? F_WRLCK : F_RDLCK;
  lock.l_whence = SEEK_SET;
  return ::fcntl(fd, F_OFD_SETLK, &lock) == 0;
}

// The loop device whose backing file this is ("/dev/loop3"), or "".
std::string LoopDeviceOver(dev_t file_system, ino_t inode) {
  for (const auto& entry : host::EntriesOf("/sys/block")) {
    const std::string name = entry.path().filename();
    if (!name.starts_with("loop") || !fs::exists(entry.path() / "loop")) continue;
    std::string path = "/dev/" + name;
    const UniqueFd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    loop_info64 info{};
    if (!fd || ::ioctl(fd.get(), LOOP_GET_STATUS64, &info) != 0) continue;
    if (info.lo_device == file_system && info.lo_inode == inode) return path;
  }
  return {};
}

constexpr int kAttempts = 64;  // another process may take the free device first
constexpr auto kDetachLimit = std::chrono::seconds(5);

std::unexpected<Error> NoLoop(const std::string& name, std::string_view step) {
  return Fail(
      ErrorKind::kRefused, "no-loop-device",
      fmt::format("cannot open {} as a loop device: {}: {}", name, step, std::strerror(errno)),
      "run as root, and load the kernel's loop driver (`modprobe loop`)");
}

}  // namespace

bool Await(std::chrono::steady_clock::time_point deadline, const std::function<bool()>& is_so) {
  while (!is_so()) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return true;
}

Result<DiskState> LookAtDisk(const std::string& path, const SystemPaths& system) {
  // O_NONBLOCK: a FIFO must not hang us, an empty drive must not be waited for.
  const UniqueFd fd(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  struct stat st{};
  if (!fd || ::fstat(fd.get(), &st) != 0) {
    return Fail(ErrorKind::kNoStateDisk, "no-such-disk",
                fmt::format("cannot open {}: {}", path, std::strerror(errno)),
                "run `etcd-rescue disks` to list the attached disks");
  }
  DiskState state;
  if (S_ISBLK(st.st_mode)) {
    state.device = st.st_rdev;
    RETURN_IF_ERROR(LookAtBlockDevice(fd.get(), path, system, state));
    return state;
  }
  if (!S_ISREG(st.st_mode)) {
    return Fail(ErrorKind::kNoStateDisk, "no-such-disk",
                fmt::format("cannot open {}: it is neither a block device nor an image file", path),
                "run `etcd-rescue disks` to list the attached disks");
  }
  state.is_image_file = true;
  state.device = st.st_dev;
  state.inode = st.st_ino;
  state.size = static_cast<std::uint64_t>(st.st_size);
  state.read_only = ::access(path.c_str(), W_OK) != 0;
  return state;
}

Result<UniqueFd> OpenUnused(const std::string& path, bool writable) {
  ASSIGN_OR_RETURN(const DiskState state, LookAtDisk(path));
  if (!state.in_use.empty()) return InUse(path, state.in_use, state.way);
  if (writable && state.read_only) {
    return Fail(ErrorKind::kRefused, "disk-read-only",
                fmt::format("cannot open {} for writing: the disk is read-only", path),
                "attach the disk read-write (check with `blockdev --getro`); inspect and plan also "
                "work on a read-only disk");
  }
  const std::string writer = host::WriterOf(state.device, state.inode);
  if (!writer.empty()) {
    return InUse(path, writer + " has it open for writing",
                 "stop the process that has the disk open, or shut down its virtual machine");
  }
  const std::string loop = state.is_image_file ? LoopDeviceOver(state.device, state.inode) : "";
  if (!loop.empty()) return InUse(path, "attached to " + loop, "losetup -d " + loop);
  const int flags = (writable ? O_RDWR : O_RDONLY) | O_CLOEXEC;
  UniqueFd fd(::open(path.c_str(), flags));
  if (!fd) return FailErrno("open", path, errno);
  if (state.is_image_file) {
    if (Lock(fd.get(), writable)) return fd;
    return InUse(path, "another program has locked it", WayToSee(path));
  }
  // The kernel's own claim below ends at once, because the mapping needs it.
  if (!Lock(fd.get(), writable)) {
    return InUse(path, "another etcd-rescue process is working on the disk",
                 "wait for the other etcd-rescue process to finish");
  }
  const UniqueFd exclusive(::open(path.c_str(), flags | O_EXCL));
  if (exclusive) return fd;
  if (errno == EBUSY) {
    return InUse(path, "another program has the disk open exclusively", WayToSee(path));
  }
  return FailErrno("open", path, errno);
}

Result<LoopDevice> LoopDevice::Attach(int file, bool read_only, const std::string& name) {
  const UniqueFd control(::open("/dev/loop-control", O_RDWR | O_CLOEXEC));
  if (!control) return NoLoop(name, "open /dev/loop-control");
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const int number = ::ioctl(control.get(), LOOP_CTL_GET_FREE);
    if (number < 0) return NoLoop(name, "request a free device");
    const std::string path = fmt::format("/dev/loop{}", number);
    UniqueFd fd(::open(path.c_str(), (read_only ? O_RDONLY : O_RDWR) | O_CLOEXEC));
    if (!fd) return NoLoop(name, "open " + path);
    loop_config config{};
    config.fd = static_cast<std::uint32_t>(file);
    // AUTOCLEAR: gone with the last user, also when this process is killed.
    config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
    if (read_only) config.info.lo_flags |= LO_FLAGS_READ_ONLY;
    if (::ioctl(fd.get(), LOOP_CONFIGURE, &config) != 0) {
      if (errno == EBUSY) continue;
      return NoLoop(name, "attach " + path);
    }
    struct stat st{};
    if (::fstat(fd.get(), &st) != 0) return NoLoop(name, "stat " + path);
    return LoopDevice(std::move(fd), path, st.st_rdev);
  }
  return NoLoop(name, "find a free device");
}

Status LoopDevice::Detach() {
  fd_ = UniqueFd();
  // The kernel announces the end of an autoclear only by uevent, which needs udev; so look.
  const std::string bound =
      fmt::format("/sys/block/{}/loop/backing_file", fs::path(path_).filename().string());
  if (Await(std::chrono::steady_clock::now() + kDetachLimit, [&] { return !fs::exists(bound); })) {
    return {};
  }
  return Fail(
      ErrorKind::kOther, "not-sealed",
      fmt::format("cannot detach {}: another process still has it open", path_),
      fmt::format(
          "stop the process that has the device open (`fuser -v {}`), then run `losetup -d {}`",
          path_, path_));
}

}  // namespace rescue::disk
