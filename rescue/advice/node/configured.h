// The part of the inventory that follows from a node's own files, and from the usual places of its
// kind. Paths are those of the view. Private to this library.
#pragma once

#include "rescue/advice/node/etcd_start.h"
#include "rescue/advice/node/inventory.h"

namespace rescue::node {

struct Configured {
  std::vector<DataDirectory> entries;  // those that a file names and that have data come first
  std::optional<Error> elsewhere;      // as in Inventory
  std::vector<ConfigurationFault> faults;
  std::vector<Layout> absent;  // as FindAbsent returns them
  std::vector<NodeMount> mounted;
};
// `above` is as for NodeFiles.
Configured ReadConfigured(const FileView& view, const std::optional<std::string>& above);

// Returns what is known about any directory, also about one that has no entry.
Layout DescribeDirectory(const Configured& configured, const FileView& view, std::string_view path);
// For a directory that no file names: adds the configuration that cannot be read, and may name it.
void TakeUnread(const Configured& configured, Layout& layout);

// Of two entries for one path, keeps the more certain one.
void AddEntry(DataDirectory entry, std::vector<DataDirectory>& entries);
// Returns null if there is none.
const DataDirectory* FindEntry(const std::vector<DataDirectory>& entries, std::string_view path);

// Returns the layout of the directory `path`, for the etcd that `found` describes (layout.cc).
Layout MakeLayout(std::string path, const NodeFiles& files, const Said& found);
// Returns the error for a search that has looked in `where` (volume_layout.cc).
Error NoDataDirectory(std::string_view where, std::string_view why = {});

}  // namespace rescue::node
