// Finds and opens the data directories of this machine, with what its etcd processes tell about them.
#pragma once

#include "rescue/advice/node/inventory.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// Errors: those of datadir::OpenDirectory; kRefused "deleted-files" if an etcd has files of this
// directory open that are no longer there.
Result<datadir::Target> OpenDirectory(const std::string& data_directory,
                                      const std::string& journal_directory,
                                      const std::string& log_directory = {});

// For a data directory that does not exist: what the node says about it. The result has no `data`.
datadir::Target DescribeMissingDirectory(const std::string& data_directory);

struct ScanRequest {
  bool is_forced = false;  // the disk is scanned even if a directory is in use
  std::chrono::milliseconds time{1500};
};
// Takes the inventory of this machine. The disk is scanned at most once in a run. Error:
// "permission" if nothing was found, and this user may not look everywhere.
Result<node::Inventory> SearchMachine(const ScanRequest& scan = {});

// Returns Inventory::with_data(), or nothing if the search fails.
std::vector<std::string> DirectoriesWithData();

}  // namespace rescue::live
