// Finds etcd snapshots and backup directories on the attached disks, which are only read.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/repair/backups/known_members.h"
#include "rescue/unlock/disk/find.h"

namespace rescue::guide {

struct FoundBackup {
  std::string disk;       // its path
  std::string path;       // on that disk, beginning with a slash
  std::int64_t made = 0;  // seconds since 1970
  std::uint64_t size = 0;
  bool by_file = false;              // `made` is only the time at which the file was modified.
  bool is_directory = false;         // of full and delta snapshots
  session::MemberList members = {};  // empty if they are not known
  bool is_slow_to_open = false;

  // The value of --from for a restore onto this disk.
  std::string From(const std::string& target) const {
    return disk == target ? path : disk + ":" + path;
  }
  bool operator==(const FoundBackup&) const = default;
};

// Searches the disks that hold no etcd data.
std::vector<FoundBackup> FindBackups(const std::vector<disk::FoundDisk>& disks);

// Searches all of a disk for backups, unless it is a node's root or has very many files.
std::vector<FoundBackup> FindBackupsIn(const FileView& files, const std::string& disk);
// Searches only the usual directories.
std::vector<FoundBackup> FindBackupsOnNode(const FileView& files, const std::string& disk);

// Whether two of them have no member in common, by ID or by name.
bool AreOfSeveralClusters(const std::vector<FoundBackup>& backups);

}  // namespace rescue::guide
