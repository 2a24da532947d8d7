// What `deleted --from` names: backups that supply the values of deleted keys, or a diverged copy.
#pragma once

#include "rescue/live/undelete/deleted_values.h"
#include "rescue/repair/backups/open_backups.h"

namespace rescue::undelete {

class OtherSource {
 public:
  // Opens `options.from`, and attaches it to `cluster`, whose target is null for a snapshot file. A
  // data directory is always read as a diverged copy. A snapshot is, if `is_diverged` is set or it
  // has writes that the cluster never had.
  Status Open(const session::BackupOptions& options, bool is_diverged,
              const datadir::Target* target, DataSource& cluster,
              std::shared_ptr<backup::UnpackCache> unpacked);
  // Unmounts the backups' disk. Afterwards, `cluster` must not be read.
  Status Close();

  // Returns true if a snapshot is read as a backup, and has keys that the cluster has no record of.
  // They were either deleted or given up.
  bool has_unexplained_keys() const { return has_unexplained_keys_; }

 private:
  Status CompareDirectory(const FileView& files, const std::string& label,
                          const DataSource& cluster);
  Status CompareSnapshot(bool is_diverged, const DataSource& cluster);
  Status Compare(const std::string& label, KeyStates copy, const DataSource& cluster);
  Status VisitStore(const DataSource& cluster, const BackupVisitor& visitor) const;

  std::optional<session::OpenBackups> backups_;
  std::shared_ptr<const backup::DataCopy> copy_;  // in an archive
  std::unique_ptr<ReadableFile> snapshot_;
  std::unique_ptr<FileView> files_;
  std::unique_ptr<FileView> repaired_;  // `files_`, with a corrupt database repaired in memory
  std::optional<DivergedCopy> diverged_;
  bool has_unexplained_keys_ = false;
};

}  // namespace rescue::undelete
