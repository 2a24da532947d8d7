#include "rescue/unlock/disk/mounting.h"

#include <blkid/blkid.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rescue/common/base/file.h"
#include "rescue/common/base/holders.h"
#include "rescue/common/base/mount.h"
#include "rescue/common/base/mount_table.h"
#include "rescue/common/base/real_file_system.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/unlock/disk/ext4.h"
#include "rescue/unlock/disk/kernel_support.h"
#include "rescue/unlock/disk/partitions.h"
#include "rescue/unlock/disk/refusals.h"
#include "rescue/unlock/disk/superblock.h"

namespace rescue::disk {
namespace {

Status MakeFolder(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) == 0 || errno == EEXIST) return {};
  return FailErrno("create", path, errno);
}

// ext4: whatever the superblock asks for, a damaged file system must not panic us. xfs: two
// survivors that were cloned from one image have the same UUID. btrfs: all subvolumes at once,
// whichever the default one is.
const char* OptionsFor(const std::string& file_system) {
  if (file_system == "btrfs") return "subvolid=5";
  return file_system == "xfs" ? "nouuid" : "errors=remount-ro";
}

// ext4 is the only file system that a Constellation node puts on its state disk
// (image/base/mkosi.skeleton/etc/fstab); other nodes may have xfs. Fewer parsers in the kernel,
// less for a hostile disk to try. Gives "" for any other, and refuses one that is larger than its
// volume, before the kernel sees it.
Result<std::string> Recognise(int fd, bool allow_all, std::uint64_t size) {
  const std::unique_ptr<blkid_struct_probe, void (*)(blkid_probe)> probe(blkid_new_probe(),
                                                                         blkid_free_probe);
  // Only these: libblkid gives up at the first unreadable sector, and other formats make it look at
  // places of an integrity volume that may never have been written.
  char types[][6] = {"ext4", "xfs", "btrfs", "ext3", "ext2"};
  char* names[] = {types[0], allow_all ? types[1] : nullptr, types[2], types[3], types[4], nullptr};
  errno = 0;
  if (!probe || blkid_probe_set_device(probe.get(), fd, 0, 0) != 0 ||
      blkid_probe_enable_superblocks(probe.get(), 1) != 0 ||
      blkid_probe_set_superblocks_flags(probe.get(), BLKID_SUBLKS_TYPE) != 0 ||
      blkid_probe_filter_superblocks_type(probe.get(), BLKID_FLTR_ONLYIN, names) != 0) {
    return FailErrno("read", "the volume's superblock", errno == 0 ? EIO : errno);
  }
  const int found = blkid_do_safeprobe(probe.get());
  if (found == -1) return FailErrno("read", "the volume's superblock", errno == 0 ? EIO : errno);
  if (found != 0) return "";
  const auto value = [&](const char* name) -> std::string {
    const char* text = nullptr;
    return blkid_probe_lookup_value(probe.get(), name, &text, nullptr) == 0 ? text : "";
  };
#ifndef BLKID_SUBLKS_FSINFO  // libblkid verifies checksums only since version 2.39
  if (value("TYPE") == "ext4" && HasWrongExt4Checksum(fd)) return "";
#endif
  constexpr off_t kBtrfsDisks = 64 * kKiB + 136;  // how many, in its superblock
  ul64 disks = 1;
  if (value("TYPE") == "btrfs" && ::pread(fd, &disks, sizeof(disks), kBtrfsDisks) < 0) {
    return FailErrno("read", "the volume's superblock", errno);
  }
  if (disks > 1) {
    return RefuseDisk("btrfs-parts",
                      fmt::format("the btrfs file system spans {}, which is not supported",
                                  Plural(disks.Get(), "# disk", "# disks")));
  }
  ASSIGN_OR_RETURN(const ClaimedSize claimed, ReadClaimedSize(fd, value("TYPE")));
  const auto [block, blocks] = claimed;
  if (block != 0 && blocks != 0 && blocks <= size / block) return value("TYPE");
  return RefuseDisk(
      "file-system-bounds",
      fmt::format("the {} superblock specifies {} blocks of {} bytes ({} bytes), but the volume "
                  "has only {} bytes: the volume is truncated or the superblock was modified",
                  value("TYPE"), blocks, block, blocks * block, size));
}

// Empty if the device cannot be read.
Bytes ReadSuperblockArea(const std::string& device) {
  const UniqueFd fd(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  return fd ? ReadSome(fd.get(), 0, kSuperblockArea) : Bytes();
}

Error ExplainMountFailure(const std::string& device, const std::string& file_system, int error) {
  const std::string cannot = fmt::format("cannot mount the {} file system: ", file_system);
  // ext4's multi-mount protection (feature mmp) has seen another machine's mark change.
  if (error == EBUSY) {
    return {ErrorKind::kRefused, "disk-in-use", cannot + "another machine has it mounted",
            "unmount the file system on the other machine, or shut that machine down, then run "
            "this command again"};
  }
  const Bytes start = ReadSuperblockArea(device);
  if (const auto missing = MissingKernelFeature({file_system, error, start}, ReadKernelSupport())) {
    return {ErrorKind::kVolumeRefused, "kernel-feature-missing",
            fmt::format("{}this kernel lacks {}", cannot, *missing),
            "attach the disk to a Linux machine whose kernel has this feature, and use the "
            "etcd-rescue package there; the disk needs no repair for this"};
  }
  Error failure = ErrorFor("mount-failed", cannot + std::strerror(error));
  if (file_system == "vfat" && error == EINVAL) {
    failure.message += "; the kernel may lack a character set (modules nls_cp437 and nls_ascii)";
  }
  if (file_system != "xfs" && !file_system.starts_with("ext")) {
    failure.hint =
        "check the kernel log (dmesg) for the reason, or try the disk on another Linux machine";
  }
  return failure;
}

Result<std::string> Mount(const std::string& device, const std::string& file_system,
                          const std::string& name, bool read_only, std::string_view options) {
  if (kIsOneFile) return NeedsFullProgram("mount a disk");
  if (!RealFileSystem::ConfinesPaths()) {
    return Fail(ErrorKind::kVolumeRefused, "kernel-feature-missing",
                "cannot mount a disk safely without the system call openat2",
                "use a machine with Linux 5.6 or later");
  }
  std::string target = fmt::format("{}/{}", kMountPoints, name);
  RETURN_IF_ERROR(MakeFolder(kMountPoints));
  RETURN_IF_ERROR(MakeFolder(target));
  const std::string all_options =
      fmt::format("{},nosuid,nodev,noexec,noatime,{}", read_only ? "ro" : "rw", options);
  const auto mounted = MountAt({device, file_system, all_options}, target);
  if (mounted) return target;
  const int error = mounted.error();
  (void)::rmdir(target.c_str());
  return Fail(ExplainMountFailure(device, file_system, error));
}

// Options under which the kernel writes nothing, also to a file system that was not unmounted.
constexpr std::pair<const char*, const char*> kUntouched[] = {
    {"ext4", "noload"}, {"xfs", "norecovery,nouuid"}, {"btrfs", "rescue=nologreplay"}, {"vfat", ""},
    {"iso9660", ""},
};

}  // namespace

Result<std::string> FileSystemOn(const std::string& device, bool allow_all) {
  const UniqueFd fd(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return FailErrno("open", device, errno);
  // What is on the disk: writes that failed leave something else in the kernel's cache.
  (void)::ioctl(fd.get(), BLKFLSBUF, 0);
  std::uint64_t size = 0;
  if (::ioctl(fd.get(), BLKGETSIZE64, &size) != 0)
    return FailErrno("get the size of", device, errno);
  ASSIGN_OR_RETURN(std::string type, Recognise(fd.get(), allow_all, size));
  if (!type.empty()) return type;
  constexpr off_t kExt4Magic = 1024 + 56;
  ul16 magic;
  const ssize_t got = ::pread(fd.get(), &magic, sizeof(magic), kExt4Magic);
  if (got < 0) return FailErrno("read", "the volume's superblock", errno);
  if (got == sizeof(magic) && magic == 0xef53) {
    return RefuseDisk("file-system-damaged",
                      "cannot read the volume: its ext4 superblock is corrupt");
  }
  return RefuseDisk("no-file-system", fmt::format("no ext4{} file system was found on the volume",
                                                  allow_all ? ", xfs or btrfs" : ""));
}

Result<std::string> MountPrivately(const std::string& device, const std::string& file_system,
                                   const std::string& name, bool read_only) {
  return Mount(device, file_system, name, read_only, OptionsFor(file_system));
}

Result<std::string> MountWithoutJournalReplay(const std::string& device,
                                              const std::string& file_system,
                                              const std::string& name) {
  for (const auto& [known, options] : kUntouched) {
    if (file_system != known) continue;
    auto mounted = Mount(device, file_system, name, /*read_only=*/true, options);
    if (mounted || file_system != "xfs") return mounted;
    // Only now, because a kernel without quota support rejects these options.
    const std::string quotas = XfsQuotaOptions(ReadSuperblockArea(device));
    if (quotas.empty()) return mounted;
    return Mount(device, file_system, name, /*read_only=*/true, options + quotas);
  }
  return Fail(ErrorKind::kUsage, "no-backup-disk",
              fmt::format("cannot mount {}: it contains {}", device,
                          file_system.empty() ? "no file system" : file_system),
              "put the backups on an ext4, xfs, btrfs, vfat or iso9660 file system");
}

Status Flush(const std::string& mount_point) {
  const UniqueFd fd(::open(mount_point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (fd && ::syncfs(fd.get()) == 0) return {};
  return Fail(ErrorKind::kOther, "flush-failed",
              fmt::format("cannot flush {}: {}", mount_point, std::strerror(errno)),
              "check the kernel log (dmesg), then run verify again: the disk may have lost the "
              "last writes");
}

Status Unmount(const std::string& mount_point) {
  // EINVAL: it is no mount point any more, only its folder was left by a former attempt.
  if (const auto unmounted = UnmountAt(mount_point); !unmounted && unmounted.error() != EINVAL) {
    const std::string reason = std::strerror(unmounted.error());
    return Fail(ErrorKind::kOther, "not-sealed",
                fmt::format("cannot unmount {}: {} ({})", mount_point, reason,
                            host::HoldersText(host::HoldersOfMount(mount_point))),
                fmt::format("before you detach the disk, stop the processes that use it, run "
                            "`umount {}`, and remove its mappings (`dmsetup remove {}...`)",
                            mount_point, LastName(mount_point)));
  }
  if (::rmdir(mount_point.c_str()) != 0) return FailErrno("remove", mount_point, errno);
  return {};
}

Result<bool> IsMounted(const std::string& mount_point) {
  ASSIGN_OR_RETURN(const auto mounts,
                   ReadMountTable("/proc/self/mountinfo", MountTableFormat::kMountInfo));
  return compat::Contains(mounts, mount_point, &MountEntry::target);
}

}  // namespace rescue::disk
