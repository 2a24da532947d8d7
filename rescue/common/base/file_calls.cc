#include "rescue/common/base/file_calls.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <fstream>

#include "rescue/common/base/holders.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue {
namespace {

// The root of a user namespace is an ordinary user to the file system.
bool IsRootOfMachine(std::uint32_t uid) {
  if (uid != 0) return false;
  const auto mapping = WordsOf(host::FirstLine("/proc/self/uid_map"));
  return mapping.size() < 2 || (mapping[0] == "0" && mapping[1] == "0");
}

// Returns the number after `prefix` in one of the kernel's files, or 0 if no line has the prefix.
std::uint64_t ReadNumber(const std::filesystem::path& path, std::string_view prefix, int base) {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(prefix)) return std::strtoull(&line[prefix.size()], nullptr, base);
  }
  return 0;
}

// If ext4's reserve belongs to another user, root needs a capability that containers lack.
bool MayRootUseReserve(int fd) {
  if ((ReadNumber("/proc/self/status", "CapEff:", 16) & CAP_TO_MASK(CAP_SYS_RESOURCE)) != 0) {
    return true;
  }
  struct stat status{};
  if (::fstat(fd, &status) != 0) return false;
  const auto device = host::SysFolderOf(status.st_dev).filename();
  return ReadNumber("/proc/fs/ext4" / device / "options", "resuid=", 10) == 0;
}

}  // namespace

bool IsNotOffered(int error) {
  return error == ENOSYS || error == EINVAL || error == ENOTSUP || error == EPERM;
}

bool RenameAt(int from_directory, const std::string& from, int to_directory, const std::string& to,
              RenameMode mode) {
  if (mode != RenameMode::kReplaceTarget) {
    const unsigned flag = mode == RenameMode::kExchange ? RENAME_EXCHANGE : RENAME_NOREPLACE;
    if (::renameat2(from_directory, from.c_str(), to_directory, to.c_str(), flag) == 0) return true;
    if (mode == RenameMode::kExchange || !IsNotOffered(errno)) return false;
    struct stat target{};
    if (::fstatat(to_directory, to.c_str(), &target, AT_SYMLINK_NOFOLLOW) == 0) errno = EEXIST;
    if (errno != ENOENT) return false;
  }
  return ::renameat(from_directory, from.c_str(), to_directory, to.c_str()) == 0;
}

// A file system can only be asked by changing it, so this relies on a list. The last one to get the
// flag was Btrfs, in Linux 4.7. The empty names show whether a seccomp profile permits the call.
bool OffersExchange(int fd) {
  constexpr std::int64_t kTypes[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,
                                     TMPFS_MAGIC, OVERLAYFS_SUPER_MAGIC};
  struct statfs status{};
  utsname system{};
  return ::fstatfs(fd, &status) == 0 && compat::Contains(kTypes, status.f_type) &&
         ::uname(&system) == 0 && ::strverscmp(system.release, "4.7") >= 0 &&
         !RenameAt(fd, "", fd, "", RenameMode::kExchange) && !IsNotOffered(errno);
}

// NFS renames a file that is removed while it is open to .nfsXXXX, and deletes it when it is closed.
bool RemoveDirectoryAt(int parent, const std::string& name) {
  if (::unlinkat(parent, name.c_str(), AT_REMOVEDIR) == 0) return true;
  if (errno != ENOTEMPTY) return false;
  std::error_code error;
  for (const auto& entry : host::EntriesOf("/proc/self/fd")) {
    const auto file = std::filesystem::read_symlink(entry.path(), error).filename();
    struct stat status{};
    if (file.string().starts_with(".nfs") &&
        ::fstatat(parent, (name / file).c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0) {
      // This closes the file, and keeps the number taken until its owner closes it.
      (void)::dup3(parent, std::stoi(entry.path().filename()), O_CLOEXEC);
    }
  }
  return ::unlinkat(parent, name.c_str(), AT_REMOVEDIR) == 0;
}

Result<DiskSpace> MeasureSpace(int fd, std::uint32_t uid) {
  struct statfs status{};
  if (::fstatfs(fd, &status) != 0) return FailErrno("get", "the free space", errno);
  std::uint64_t blocks = status.f_bavail;
  std::uint64_t with_reserve = blocks;
  if (status.f_type == EXT4_SUPER_MAGIC) {
    // The kernel keeps some blocks for itself: 2 % of the device, which is somewhat larger than
    // f_blocks, and at most 4096 blocks.
    const auto of_kernel = std::min<std::uint64_t>({status.f_blocks / 32, 4096, status.f_bfree});
    with_reserve = std::max(blocks, status.f_bfree - of_kernel);
    if (IsRootOfMachine(uid) && MayRootUseReserve(fd)) blocks = with_reserve;
  }
  const auto block_bytes = static_cast<std::uint64_t>(status.f_frsize);
  return DiskSpace{blocks * block_bytes, status.f_blocks * block_bytes,
                   status.f_files == 0 ? UINT64_MAX : status.f_ffree, with_reserve * block_bytes};
}

}  // namespace rescue
