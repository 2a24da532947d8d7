// A copy of a member's data directory as a backup. It is read like a survivor, and repaired in memory.
#pragma once

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/promise.h"

namespace rescue::backup {

struct DataCopy {
  // The copy as a data directory, and then with each repair on top of the view before.
  std::vector<std::unique_ptr<FileView>> views;
  etcd::Findings findings;     // of data(), whose database is member/snap/db
  etcd::KnownKeys keys;        // Read only if the WAL adds writes.
  std::uint64_t revision = 0;  // with those writes
  std::string damage;          // why older writes are missing; empty if none are

  const FileView& data() const { return *views.back(); }
  bool is_repaired() const { return views.size() > 1; }
};

struct SharedDirectory {
  std::shared_ptr<const FileView> files;
  std::string path;
};

// Shows two directories as member/ and member/wal of a data directory that holds nothing else.
std::unique_ptr<FileView> ViewAsDataDirectory(SharedDirectory member, SharedDirectory wal);

// Returns true for a member/ under any name. `entries` are those of `path`.
bool IsMemberDirectory(const FileView& files, const std::string& path,
                       std::span<const DirectoryEntry> entries);

// `files` must outlive the result. `keys_read_first` is as in PlanOptions. Errors: kRefused "in-use"
// if an etcd has the copy open; kDataDamaged if no repair gives it a usable database.
Result<std::shared_ptr<const DataCopy>> OpenDataCopy(const FileView& files, const std::string& path,
                                                     std::string_view keys_read_first);

}  // namespace rescue::backup
