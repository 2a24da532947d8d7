// The one search for etcd's data on a machine. Every command that is not given a directory uses it.
//
// Its sources, from the most to the least certain: processes; the node's manifests, units and
// container definitions; the usual place of its kind; the volumes of pods; and a scan of the disk.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// The result of a scan for directories that have member/. All paths are absolute.
struct DiskScan {
  std::vector<std::string> found;
  std::vector<std::string> network_mounts;  // that were not entered
  std::vector<std::string> stopped_at;      // directories that were not read to their end
  bool lacks_permission = false;
};

// What only a running machine shows.
struct LiveClues {
  std::span<const Running> running = {};
  // The directories that programs with a built-in etcd have locked.
  std::vector<std::string> locked = {};
  // Called only if nothing else leads to data. May be empty.
  std::function<DiskScan()> scan = {};
};

// All paths are absolute.
struct DataSearch {
  // They have data, and something on this machine starts etcd on them.
  std::vector<std::string> in_use;
  // They are empty or missing, although an enabled service or a pod starts etcd on them.
  std::vector<std::string> emptied;

  // The remaining fields are set only if no directory is in use.

  // Where etcd will read its data, by the node's own files.
  std::optional<Layout> awaited;
  // Set if those files name a directory that is not there.
  std::optional<Error> elsewhere;
  // An empty directory at the usual place of this kind of node, which nothing names.
  std::string usual_place;
  // Data that nothing is known to use, such as the volume of a container that was removed.
  std::vector<std::string> unclaimed;
  // Data that was set aside, by its name or because etcd is configured to read another directory.
  std::vector<std::string> copies;
  DiskScan scan;

  // The directories that a command may work on if the operator names none.
  const std::vector<std::string>& with_data() const { return in_use.empty() ? unclaimed : in_use; }
  // The directory that etcd reads on a machine without data, or an empty string.
  std::string MissingDirectory() const;
  // Every directory that deserves a diagnosis, with or without data.
  std::vector<std::string> All() const;
};

// `root` is the machine's root, or shows it in /host, as a container does.
DataSearch SearchForData(const FileView& root, const LiveClues& clues = {});

// For a directory without data that no etcd is known to read: returns the directory that the
// operator has most likely mistaken it for, or an empty string.
std::string FindMeantDirectory(const DataSearch& search, const Layout& named);

}  // namespace rescue::node
