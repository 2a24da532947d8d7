// Who keeps a file, a mounted file system or a block device busy, so that what cannot be done names
// its holder.
#pragma once

#include <sys/types.h>

#include <filesystem>

#include "rescue/common/base/base.h"

namespace rescue::host {

// One line each: "process 812 (sleep) has /run/.../db open", "loop3 lies over /run/.../file".
// Best effort: empty when nobody was found (another kernel user, or gone meanwhile).
std::vector<std::string> HoldersOfMount(const std::string& mount_point);

// Other processes that have this file open.
std::vector<std::string> HoldersOfFile(dev_t device, ino_t inode);

// Another process that has this file, or with inode 0 this block device, open for writing: a virtual
// machine that runs on it takes no other lock. "process 812 (kvm)"; "" when there is none.
std::string WriterOf(dev_t device, ino_t inode);

// "process 812 (etcd)"
std::string ProcessName(pid_t process);
// The processes that have an exclusive flock(2) on a file with this inode number, or with 0 on any.
std::set<pid_t> FindFlockHolders(ino_t inode = 0);
// The process that has locked this file; 0 when none can be seen.
pid_t LockerOf(dev_t device, ino_t inode);
// The name of its program, which the kernel cuts at 15 letters. Empty if the process is gone.
std::string ProgramOf(pid_t process);

// The same for a block device: open descriptors, mounts in any namespace, mappings and loop devices
// above it, swap.
std::vector<std::string> HoldersOfDevice(dev_t device);

// "process 812 (sleep) has ... open; ..." or "nobody that could be found".
std::string HoldersText(const std::vector<std::string>& holders);

std::string DeviceWord(dev_t device);  // "8:1"

// What is in a folder; nothing when it cannot be read.
std::filesystem::directory_iterator EntriesOf(const std::filesystem::path& folder);
// A block device's folder below /sys, which has the kernel's name for it; empty when there is none.
std::filesystem::path SysFolderOf(dev_t device);
// Of a file below /sys or /proc; empty when it cannot be read.
std::string FirstLine(const std::filesystem::path& path);

}  // namespace rescue::host
