// A view of backups in which every packed file is also a directory:
//
//     etcd.tgz/var/lib/etcd/member/snap/db     an entry of an archive
//     snapshot.db.gz/content                   the content of a compressed file
//
// A file is unpacked when such a path is first used.
#pragma once

#include "rescue/etcd/backup/unpacked_files.h"

namespace rescue::backup {

class BackupFiles final : public FileView {
 public:
  // `stored` must outlive this view.
  explicit BackupFiles(const FileView& stored,
                       std::shared_ptr<UnpackCache> cache = std::make_shared<UnpackCache>())
      : stored_(stored), cache_(std::move(cache)) {}

  // Errors: also those of Unpack.
  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override;
  Result<FileStatus> Stat(std::string_view path) const override;
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override;
  void WillRead(std::span<const std::string> paths) const override { stored_.WillRead(paths); }

  // Leaves a directory out of its parent's list: a member is no backup of itself.
  void Hide(std::string path) { hidden_ = std::move(path); }

 private:
  // Returns the innermost packed file that has `path` in it, or null.
  Result<std::shared_ptr<UnpackedFiles>> FindPacked(std::string_view path) const;
  Result<std::shared_ptr<UnpackedFiles>> UnpackOnce(const std::string& path,
                                                    const FileStatus& status) const;

  const FileView& stored_;
  std::shared_ptr<UnpackCache> cache_;
  std::string hidden_;
};

// Returns true if a backup was not read, so that nothing is known about it.
bool IsUnread(const Error& error);

}  // namespace rescue::backup
