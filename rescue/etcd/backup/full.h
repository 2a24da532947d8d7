// What a restore starts from: a snapshot or a copied data directory, wherever in a packed file or in
// a directory it is. All functions need a view that unpacks (backup_files.h).
#pragma once

#include "rescue/etcd/backup/data_copy.h"
#include "rescue/etcd/backup/snapshot_file.h"
#include "rescue/etcd/backup/store.h"

namespace rescue::backup {

struct Full {
  std::string path;                              // of the plain snapshot, or of the copy's member/
  Compression compression = Compression::kNone;  // of the file that was named
  bool is_stream = false;                        // That file is only the compressed snapshot.
  std::shared_ptr<const DataCopy> copy = {};
  Moment moment = {};                // without a revision
  std::vector<Prose> warnings = {};  // about other backups in the same archive

  // Returns the database, which for a copy is repaired. `files` is the view of FindFull.
  Result<std::unique_ptr<ReadableFile>> Open(const FileView& files) const;
  // As JudgeSnapshot, for that database. A copy has been checked already.
  Result<SnapshotFile> Judge(const ReadableFile& database, const JudgeOptions& options = {}) const;
};

// Takes the best of several backups. `shown` is the path as the operator named it, and `files` must
// outlive the result. Errors: those of FindPacking, ListStore, OnlyStore, ChooseChain and
// OpenDataCopy.
Result<Full> FindFull(const FileView& files, const std::string& path, const std::string& shown,
                      std::string_view keys_read_first = {});

// Returns the database of FindFull, without the WAL of a copy.
Result<std::unique_ptr<ReadableFile>> OpenFull(const FileView& files, const std::string& path,
                                               const std::string& shown = {});

// Returns true for an archive that has a choice of backups, or a backup store.
bool IsArchivedStore(const FileView& files, const std::string& path);

}  // namespace rescue::backup
