// Mount tables: /proc/PID/mountinfo, fstab and /proc/swaps. The full program parses them with
// libmount. Debian has no static libmount, so the static binary uses a small fallback parser.
#pragma once

#include <sys/types.h>

#include "rescue/common/base/base.h"

namespace rescue {

enum class MountTableFormat { kMountInfo, kFstab, kSwaps };

// One line of a table, with octal escapes such as \040 decoded. Fields that the format does not
// provide are empty.
struct MountEntry {
  std::string source = {};   // "LABEL=etcd", a device, or a bind mount's directory
  std::string target = {};   // fstab and mountinfo: the mount point
  std::string options = {};  // fstab: separated by commas
  std::string root = {};     // mountinfo: the directory of the file system that is mounted
  dev_t device = 0;          // mountinfo
  std::string type = {};     // mountinfo: "ext4", "fuse.sshfs"

  bool operator==(const MountEntry&) const = default;
};

// Returns the entries in the order of the table. Comments and malformed lines are skipped.
std::vector<MountEntry> ParseMountTable(std::string_view text, MountTableFormat format);

// Reads and parses one of the kernel's tables. Fails if the file cannot be read.
Result<std::vector<MountEntry>> ReadMountTable(const std::string& path, MountTableFormat format);

// Reads a mountinfo file for callers that can do without it: the result is empty if the file cannot
// be read, for example because its process has exited.
std::vector<MountEntry> MountsIn(const std::string& mountinfo);

// The static binary's parser. It is declared here so that tests can compare it with libmount.
std::vector<MountEntry> ParseMountTableWithoutLibmount(std::string_view text,
                                                       MountTableFormat format);

}  // namespace rescue
