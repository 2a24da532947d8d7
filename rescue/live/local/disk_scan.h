// The last resort of the search for etcd's data: a scan of the usual directory trees, with limits on
// its time and memory. It follows no symbolic link, and enters no network mount.
#pragma once

#include "rescue/advice/node/data_search.h"

namespace rescue::live {

struct ScanLimits {
  std::chrono::milliseconds time{1500};
  std::size_t entries_per_directory = 50'000;
  std::size_t waiting_directories = 200'000;  // about 30 MiB
};

// `root` is the directory in which the machine's root is seen, without a final slash. Paths in the
// result begin with it.
node::DiskScan ScanForData(const std::string& root, const std::set<std::string>& remote_mounts,
                           const ScanLimits& limits = {});

}  // namespace rescue::live
