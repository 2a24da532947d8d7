// Unpacks an archive or a compressed file into scratch files. Only entries that can belong to a
// backup are kept. Their paths are only keys in a table, so that none leads to a file of this machine.
#pragma once

#include "rescue/etcd/backup/archive.h"
#include "rescue/etcd/backup/scratch_file.h"

namespace rescue::backup {

// The name under which the content of a compressed file appears in that file.
inline constexpr std::string_view kContent = "content";

struct UnpackedEntry {
  FileStatus status = {FileType::kRegular, 0, {}, 0};
  std::shared_ptr<const ReadableFile> file = {};
  std::uint64_t offset = 0;
  std::optional<Digested> digest = {};  // of a database, which has `file` to itself
};

// The content of one packed file. Paths begin with that of the file.
struct UnpackedFiles {
  std::string path;
  FileStatus stamp;
  Status unpacked = {};
  std::map<std::string, UnpackedEntry, std::less<>> entries = {};
  std::uint64_t bytes = 0;                  // in scratch files
  std::uint64_t cached_bytes = 0;           // of a file that is decompressed as it is read
  std::weak_ptr<ReadableFile> stored = {};  // that file

  Result<FileStatus> Stat(std::string_view at) const;
  std::vector<DirectoryEntry> List(std::string_view at) const;
};

// What a run has unpacked. It keeps no file of the backups open, and so may outlive their disk.
struct UnpackCache {
  ScratchPlace place = {};
  std::string wanted = {};  // If this path leads into an archive, nothing else of that is kept.
  std::vector<std::shared_ptr<UnpackedFiles>> recent = {};

  // Frees the space of all files that are neither open nor on the way to `path`.
  void KeepOnly(std::string_view path);
};

// Fills `into`, whose path is that of `file`. Errors: those of ForEachEntry and ScratchFile::Create.
Status Unpack(const std::shared_ptr<ReadableFile>& file, const Packing& packing, UnpackCache& cache,
              UnpackedFiles& into);

// Reads an archive only up to its first backup, and unpacks nothing. Error: kUsage "no-backup" if it
// has none.
Status CheckHasBackup(const ReadableFile& file, const Packing& packing, const std::string& shown);

}  // namespace rescue::backup
