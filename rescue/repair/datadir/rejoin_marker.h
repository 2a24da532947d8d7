// The directories that `rejoin` creates, so that other commands can recognize an interrupted run
// and find the data that it has moved aside.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// Followed by a number. It names one run, and the directory into which that run moves member/.
inline constexpr std::string_view kBeforeRejoin = "before-rejoin-";
// DATA/before-rejoin-N/unfinished exists until the new member has been verified.
inline constexpr std::string_view kRejoinMarker = "unfinished";
// While this segment exists, etcd neither starts on the old data nor founds a new cluster: it has a
// WAL, and cannot read it.
inline constexpr std::string_view kRejoinGuard = "member/wal/ffffffffffffffff-fffffffffffffffe.wal";

// The preStop hook of Bitnami's chart leaves this file beside the data directory. The start script
// then empties that directory.
inline constexpr std::string_view kRemovalRecord = "member_removal.log";

// Returns the names of the runs that have a marker, oldest first.
Result<std::vector<std::string>> FindUnfinishedRejoins(const FileView& data);

// Where one run keeps the old data. All paths are absolute.
struct KeptData {
  std::string name;  // "before-rejoin-1"
  std::string path;  // a data directory
  // Set if the WAL is on storage of its own. It is then kept there, and not below `path`.
  std::string wal_path = {};

  std::string WalDirectory() const;
  bool operator==(const KeptData&) const = default;
};

// Returns the name of a new run.
Result<std::string> NextRejoinName(const Target& target);

// Returns where the run `name` has put the old data, or else where it will. Data is only renamed,
// so it stays on its mount:
//  - in DATA/member, if that is a mount point;
//  - in DATA.rejoin, if a start script may delete all of DATA, as Bitnami's does after a fatal error;
//  - otherwise in DATA.
Result<KeptData> PlaceOfKeptData(const Target& target, const std::string& name);

// Returns the data that earlier runs have moved aside, newest first. The files of a learner that
// never received anything are left out.
std::vector<KeptData> FindKeptData(const Target& target);

// Returns the commands that take back a run which has placed its guard but not yet moved the
// database, or nothing if there is no such run.
Steps RemoveGuardSteps(const Target& target);

bool IsMountPoint(const std::string& path);

// Returns the absolute path of the data directory, which need not exist, with links resolved.
std::string RealPathOf(const Target& target);

}  // namespace rescue::datadir
