// File operations whose behavior differs between kernels and file systems. README.md lists what the
// programs may ask of either.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

// Whether this errno can mean that the kernel, a seccomp profile or the file system does not offer
// a call or one of its flags.
bool IsNotOffered(int error);

enum class RenameMode { kKeepTarget, kReplaceTarget, kExchange };

// Like renameat(2): returns false and sets errno on failure. kKeepTarget fails with EEXIST if the
// target exists. Only kExchange needs a file system with rename flags.
bool RenameAt(int from_directory, const std::string& from, int to_directory, const std::string& to,
              RenameMode mode);

// Whether RenameMode::kExchange is known to work on the file system of this descriptor.
bool OffersExchange(int fd);

// Like rmdir(2), but it also works on NFS while this process has a removed file of the directory
// open, such as a lock. Descriptors of such files become unusable.
bool RemoveDirectoryAt(int parent, const std::string& name);

struct DiskSpace {
  std::uint64_t free = 0;  // bytes
  std::uint64_t capacity = 0;
  std::uint64_t free_inodes = 0;        // the largest number if the file system has no fixed count
  std::uint64_t free_with_reserve = 0;  // includes ext4's reserve, even another user's
};
// Returns what the user `uid` can still write to the file system of this descriptor.
Result<DiskSpace> MeasureSpace(int fd, std::uint32_t uid);

}  // namespace rescue
