// What the place of a data directory tells if no file of the node names it. Paths are those of the
// view. Private to this library.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// Returns whether a name in the path is one that people or programs give to a copy.
bool IsNamedLikeCopy(std::string_view path);

// A program with a built-in etcd keeps it in its state directory, /var/lib/UNIT. Returns that systemd
// unit, or an empty string.
std::string FindOwningUnit(const FileView& root, std::string_view data_directory);

// Returns "DIR/volumes/NAME" for a directory in a volume of Docker or Podman, or an empty string.
std::string ContainerVolumeOf(std::string_view data_directory);

// Sets the kind of a layout that has none, if its place shows how etcd is started.
void DescribeByPlace(const FileView& root, Layout& layout);

}  // namespace rescue::node
