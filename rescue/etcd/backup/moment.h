// When a backup was made, and how old that is.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/compare/copy.h"

namespace rescue::backup {

// What a restore goes back to.
struct Moment {
  std::int64_t at = 0;         // seconds since 1970-01-01 UTC; 0: not known
  bool by_file = false;        // only the file's time says so: that of a copy may be later
  std::uint64_t revision = 0;  // 0: not known yet
  std::shared_ptr<const etcd::KeyIndex> keys = {};  // read only if there is a copy to compare with
  std::string file = {};     // the snapshot, in the place that the operator has named
  std::int64_t renewed = 0;  // etcd::LastRenewal of a plain snapshot without deltas
};

// So that a backup is compared like any other copy (compare/parting.h).
etcd::Copy CopyOf(const Moment& moment);

// As people speak of it: "backup of 21 November 08:55 UTC, revision 1234, 3 days old".
std::string Describe(const Moment& moment, std::int64_t now);

// "made 2026-11-21 08:55 UTC". A file's own time may be that of a copy, so it is called "modified".
std::string DescribeTime(std::int64_t time, bool is_file_time);

// The last time that a path names: "snapshot_2026-11-21_090812.db", "on-demand-cp-0-1795252080",
// "2026-11-21T09:08:12Z-000001/etcd.backup.gz". Returns 0 if there is none, or if the day and the
// month could be swapped, as in "05-12-2026".
std::int64_t TimeIn(std::string_view path);
// Whether the path has a date, even an ambiguous one.
bool HasDate(std::string_view path);

// Of a single file, by its whole path.
Moment MomentOf(const FileStatus& file, std::string_view path);

}  // namespace rescue::backup
