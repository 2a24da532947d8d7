// Replaces the files of the old member with those of a new learner, while a supervisor may start
// etcd at any moment. No file of the old member is changed or deleted.
//
// The new member is only a WAL that holds its member ID and cluster ID. etcd ignores all
// --initial-cluster flags once it has a WAL, and receives everything else from the leader.
#pragma once

#include "rescue/base/file.h"
#include "rescue/raftlog/log.h"

namespace rescue::rejoin {

// While this segment exists, etcd neither starts on the old data nor founds a new cluster: it has a
// WAL, and cannot read it.
inline constexpr std::string_view kGuardSegment =
    "member/wal/ffffffffffffffff-fffffffffffffffe.wal";

// What a later run needs to know after the old data has been moved.
struct Marker {
  std::string name;
  std::vector<std::string> peer_urls;
  std::vector<std::string> endpoints;

  bool operator==(const Marker&) const = default;
};

// How far an unfinished rejoin got.
struct Unfinished {
  Marker marker;
  bool is_guarded = false;  // the old data may be partly moved
  bool is_seeded = false;   // member/ belongs to the new member
};

std::optional<Unfinished> ReadUnfinished(const FileView& data);

// Returns the directory, relative to the data directory, that will hold the old data.
std::string NextKeptDirectory(const FileView& data);

class MemberFiles {
 public:
  // Returns when no etcd has the database at this path open any more.
  using StopEtcd = std::function<Status(const std::string& database)>;

  // `data` shows the WAL at member/wal. A WAL on other storage is kept on that storage.
  MemberFiles(FileSystem& data, bool has_separate_wal);

  // Each step can be repeated after an interruption, starting with Begin.
  Status Begin(const Marker& marker);
  Status MoveAside(const StopEtcd& stop);
  Status Seed(const raftlog::Metadata& ids);
  // Removes the markers, and returns the directories that hold old data.
  Result<std::vector<std::string>> Finish();

 private:
  Status MakeDirectories(const std::string& path);
  Status Move(const std::string& from, const std::string& to);
  Status PlaceGuard(const StopEtcd& stop);
  Status UpdateMemberIdFile(std::uint64_t id);

  FileSystem& data_;
  bool has_separate_wal_;
  Attributes directory_;  // of new directories
  Attributes file_;       // of new files
  std::string kept_;
};

}  // namespace rescue::rejoin
