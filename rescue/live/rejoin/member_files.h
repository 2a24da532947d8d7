// Replaces the files of the old member with those of a new learner, while a supervisor may start
// etcd at any moment. No file of the old member is changed or deleted.
//
// The new member is only a WAL that holds its member ID and cluster ID. etcd ignores all
// --initial-cluster flags once it has a WAL, and receives everything else from the leader.
#pragma once

#include "rescue/etcd/raftlog/log.h"
#include "rescue/repair/datadir/rejoin_marker.h"

namespace rescue::rejoin {

// What a later run needs to know after the old data has been moved.
struct Marker {
  std::string name;
  std::vector<std::string> peer_urls;
  std::vector<std::string> endpoints;

  bool operator==(const Marker&) const = default;
};

// Returns the newest marker, if there is one.
Result<std::optional<Marker>> ReadMarker(const datadir::Target& target);

// Returns where a run that has placed its guard, and has not seeded the new WAL, keeps the old data.
// That data may be partly moved.
Result<std::optional<datadir::KeptData>> FindInterruptedMove(const datadir::Target& target);

// Returns where this run keeps the old data: where an interrupted move does, or else in a directory
// that has no files.
Result<datadir::KeptData> NextKeptData(const datadir::Target& target);

// Creates the data directory and member/ for etcd's user, unless they exist.
Status CreateMemberDirectory(const datadir::Target& target);

// Removes the markers of all runs, and returns the directories that hold their old data.
Result<std::vector<std::string>> FinishRejoins(const datadir::Target& target);

class MemberFiles {
 public:
  // Returns when no etcd has a database open any more. Its path is in the given directory.
  using StopEtcd = std::function<Status(const datadir::Target&, const std::string& database)>;

  // `target` must outlive this object.
  MemberFiles(const datadir::Target& target, datadir::KeptData kept);

  // Each step can be repeated after an interruption, starting with Begin.
  Status Begin(const Marker& marker);
  // Afterwards no etcd runs on the old data, or can add a write to it.
  Status PlaceGuard(const StopEtcd& stop);
  Status MoveAside(const StopEtcd& stop);
  Status Seed(const raftlog::Metadata& ids);

  // Takes back Begin and PlaceGuard. Returns false, and changes nothing, if a file has been moved.
  Result<bool> TakeBack();

 private:
  Status MakeDirectories(FileSystem& files, const std::string& path) const;
  Status MoveRemovalRecord();
  Status MoveWalFiles();
  Status StopEtcdOnKeptDatabase(const StopEtcd& stop) const;
  Status UpdateMemberIdFile(std::uint64_t id);
  // The file system that holds both the data directory and the kept one.
  FileSystem& common() const { return parent_ ? *parent_ : data_; }

  const datadir::Target& target_;
  FileSystem& data_;  // it shows the WAL at member/wal
  const datadir::KeptData kept_;
  const Attributes directory_;              // of new directories
  Attributes file_;                         // of new files
  std::unique_ptr<RealFileSystem> parent_;  // set if the old data leaves the data directory
  std::string data_path_;                   // in common()
  std::string kept_path_;                   // in common()
};

}  // namespace rescue::rejoin
