// Finds and opens the data directories of this machine, with what its etcd processes tell about them.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// Errors: those of datadir::OpenDirectory and of RefuseDeleted (unlinked_files.h).
Result<datadir::Target> OpenDirectory(const std::string& data_directory,
                                      const std::string& journal_directory,
                                      const std::string& log_directory = {});

// The data directories that this machine's etcds use, by their paths. Errors: "no-data-directory"
// when the node names one that is not there; "permission" when this user may not look for them.
Result<std::vector<std::string>> LocalDataDirectories();

// Returns the data directory that this node's etcd is configured to use, on a node that has no
// data. It is empty if the node has data, or no etcd.
std::string FindMissingDirectory();

// Returns the data directories of all etcds of this machine: also of crash-looping pods, and those
// that are empty although something starts an etcd on them.
std::vector<std::string> FindAllDirectories();

}  // namespace rescue::live
