// The last source of the inventory: a bounded scan for directories that have member/. It only lists
// directories, and follows no symbolic link.
#pragma once

#include "rescue/advice/node/node_files.h"

namespace rescue::node {

// Paths are those of the view.
struct ScanResult {
  std::vector<std::string> found;
  std::vector<std::string> network_mounts;  // that were not entered
  std::vector<std::string> stopped_at;      // directories that were not read to their end
  bool lacks_permission = false;
};

struct ScanLimits {
  std::size_t directories = 1'000'000;
  std::optional<std::chrono::milliseconds> time = {};
  std::set<std::string> network_mounts = {};  // paths in the view
};

// Scans the view of `files` from the directory `top`.
ScanResult ScanForData(const NodeFiles& files, const std::string& top, const ScanLimits& limits);

}  // namespace rescue::node
