#include "rescue/datadir/rejoin_marker.h"

namespace rescue::datadir {

std::vector<std::string> FindUnfinishedRejoins(const FileView& data) {
  std::vector<std::string> found;
  for (const DirectoryEntry& entry : data.List("").value_or(std::vector<DirectoryEntry>())) {
    if (entry.name.starts_with(kBeforeRejoin) && data.Stat(JoinPath(entry.name, kRejoinMarker))) {
      found.push_back(entry.name);
    }
  }
  // The list is sorted by name, so this sorts it by number.
  std::ranges::stable_sort(found, {}, &std::string::size);
  return found;
}

}  // namespace rescue::datadir
