// The sectors of etcd's files that fail the disk's integrity check.
//
// Nothing is searched until a read fails. Only that file is then read sector by sector, and only
// what fails the check each time counts as corrupt (disk/direct_file.h). Any other read error stays
// one. With consent, a corrupt sector reads as zeros, so that the repairs for a corrupt database or
// WAL can go on.
#pragma once

#include <mutex>

#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/report/disk_preparation.h"

namespace rescue::session {

// Of one volume, through all the times that a run opens it.
class CorruptSectors {
 public:
  // Replaces `target.data` with a file system that reports to this object, which must outlive it.
  // Without `reads_zeros`, a corrupt sector is a read error that names the cause.
  void Watch(datadir::Target& target, std::uint64_t sector_size, bool reads_zeros);
  // Records those of this watched data directory, and then overwrites them with zeros. Error:
  // kRefused "plan-stale" if one passes the check now. Sectors that fail from here on are read
  // errors.
  Status Overwrite(const datadir::Target& target, bool is_rehearsal);

  std::vector<report::CorruptFile> files() const;

 private:
  class Files;
  class File;
  struct Found {
    std::string directory;  // the data directory, in the volume
    std::string path;       // in the data directory
    std::vector<ByteRange> sectors;
  };

  // Saves the record of those of this watched data directory (inspect/zeroed_sectors.h).
  Status Record(const datadir::Target& target) const;

  mutable std::mutex mutex_;              // several threads read a database
  std::map<std::uint64_t, Found> found_;  // by inode, because a restore renames the files
  std::uint64_t sector_size_ = 0;
  bool reads_zeros_ = false;
  bool is_overwritten_ = false;  // the watched directory
  // The overwritten files have been edited since, so the sectors no longer hold our zeros.
  bool is_edited_ = false;
};

}  // namespace rescue::session
