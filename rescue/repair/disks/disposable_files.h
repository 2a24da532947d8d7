// What fills a node's file system, and which of its files the node can do without. It only reads.
//
// Container images are not disposable, because a node may be unable to pull them again. Neither are
// temporary directories, where people keep their backups.
#pragma once

#include "rescue/repair/report/disk_preparation.h"

namespace rescue::session {

struct DisposableFile {
  // In the order in which they are given up.
  enum class Kind {
    kOld,           // a rotated log, a cache, a crash dump
    kLog,           // any other file in the log directory
    kSpareSegment,  // etcd's own, which it allocates again; free_space.cc adds that one
  };
  report::PathSize file;
  Kind kind = Kind::kOld;
};

// Returns regular files, by kind and the largest first. No link is followed. `data_directory` shows
// where the node's /var is. Nothing in it or in `kept` is disposable, nor anything that may be a copy
// of etcd's data.
std::vector<DisposableFile> FindDisposableFiles(const FileView& volume,
                                                std::string_view data_directory,
                                                std::span<const std::string> kept);

// Removes from the list, and returns, the smallest file of this kind that frees `bytes`, or else
// the largest one. Returns nullopt if none would help.
std::optional<DisposableFile> TakeBestFit(std::vector<DisposableFile>& files,
                                          DisposableFile::Kind kind, std::uint64_t bytes);

// Returns the three largest of the files and directories that are up to three levels deep. On a
// volume with very many files, the sizes are lower bounds.
std::vector<report::PathSize> FindLargestPaths(const FileView& volume);

}  // namespace rescue::session
