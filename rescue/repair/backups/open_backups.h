// Looks at backups before deciding: what is there, how far it leads, and whether the survivor has
// more. Nothing is written.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/real_file_system.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/etcd/backup/backup_files.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/pipeline/request.h"
#include "rescue/repair/report/backups_text.h"

namespace rescue::session {

using report::BackupListing;

// Where backups lie: a file or a folder on this machine, on another attached disk, or in an object
// store.
//
//     /mnt/backups/etcd-main           a path
//     LABEL=BACKUP:/etcd-main          a disk by label, UUID, serial or device, and a path on it
//     /dev/vdc1:/snapshots/a.db
//     UUID=1234-ABCD                   all of that disk
//     s3://bucket/etcd-main            store/access.h

struct PathHere {
  std::string path;
  bool operator==(const PathHere&) const = default;
};
struct PathOnDisk {
  std::string disk;  // as disk::ExamineDisk takes it
  std::string path;  // below its root
  bool operator==(const PathOnDisk&) const = default;
};
struct InStore {
  std::string address;
  bool operator==(const InStore&) const = default;
};
using BackupPlace = std::variant<PathHere, PathOnDisk, InStore>;
BackupPlace ParseBackupPlace(std::string_view from);

// In the rescue image, backups are unpacked into memory. So they are if they are on a node's disk,
// which may be encrypted.
std::shared_ptr<backup::UnpackCache> NewUnpackCache(bool is_on_volume = false);

// Open for reading while it lives. A disk is mounted read-only, its journal is not replayed, and
// it is unmounted at the end.
class OpenBackups {
 public:
  // Errors: kUsage "not-found", "no-backup-disk"; those of disk::ExamineDisk, of mounting and of
  // store::RemoteFiles. `live` and `cache` are as in Request.
  static Result<OpenBackups> Open(const BackupOptions& options, const LiveNode* live,
                                  std::shared_ptr<backup::UnpackCache> cache = nullptr);
  ~OpenBackups();
  OpenBackups(OpenBackups&& other) noexcept;
  OpenBackups& operator=(OpenBackups&& other) = delete;

  const FileView& files() const { return *files_; }
  // Leaves the target's own member out, if it is among the backups.
  void HideMember(const datadir::Target& target);
  // The stored files, if they are on a file system of this machine; else null.
  const RealFileSystem* local() const { return local_; }
  // Of the file or folder, below files().
  const std::string& path() const { return path_; }
  bool is_file() const { return is_file_; }
  // As the operator named it.
  const std::string& label() const { return label_; }
  // What a store said about its list, one line each.
  const std::vector<std::string>& notes() const { return notes_; }
  // Whether a backup job is still at work on a file, or has finished since the file was seen with
  // this size. It may watch the file for a second.
  bool IsBeingWritten(const std::string& path, std::uint64_t size) const;
  // Unmounts; what is read afterwards fails.
  Status Close();

 private:
  OpenBackups() = default;

  Status OpenStore(const BackupOptions& options, const LiveNode* live);
  Status OpenLocal(const BackupPlace& place);

  std::unique_ptr<FileView> stored_;
  std::unique_ptr<backup::BackupFiles> files_;
  std::string root_;  // of `stored_` on this machine
  const RealFileSystem* local_ = nullptr;
  std::vector<std::string> notes_;
  std::string path_;
  bool is_file_ = false;
  std::string label_;
  std::string mount_point_;                    // empty: nothing is mounted
  std::unique_ptr<SignalsWait> until_closed_;  // with a mount
};

struct BackupLocation {
  const FileView* files = nullptr;
  const RealFileSystem* local = nullptr;  // the stored files, if they are on this machine
  std::string path;
  bool is_on_volume = false;
  std::shared_ptr<backup::UnpackCache> cache = {};
  // One of these has `files`: the first if the backup is not on a disk that the caller has open.
  std::unique_ptr<OpenBackups> elsewhere = {};
  std::unique_ptr<backup::BackupFiles> beside = {};
};

// Opens what --from names, for a restore or for a merge. `cache` is that of an earlier call in the same run, or null.
Result<BackupLocation> LocateBackup(const Request& request, const datadir::Target& target,
                                    std::shared_ptr<backup::UnpackCache> cache = {});

// The kind of node that has written the result of backup::SignsOfOrigin; null where it does not tell.
const node::NodeKind* OriginOf(std::string_view signs);

using BackupProgress = std::function<void(std::uint64_t done, std::uint64_t total)>;

// Returns a callback that keeps an Activity up to date, until all bytes of the backup have been read.
BackupProgress TrackBackupReading();

// `read`: every object is read and proven; otherwise names and sizes only. Errors: those of
// ListStore and OnlyStore. A file that cannot be restored is an obstacle, not an error. Its code is
// "backup-unfinished" if the file is still being written.
Result<BackupListing> ListBackups(const OpenBackups& backups, bool read,
                                  const BackupProgress& progress = {});

// As backup::SaveSnapshot; error kRefused "inside-member" for a file in the member itself.
Result<backup::SavedSnapshot> SaveSnapshot(const datadir::Target& target,
                                           const backup::SaveRequest& request,
                                           const BackupProgress& progress);

}  // namespace rescue::session
