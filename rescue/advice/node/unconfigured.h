// What the place of a data directory tells if no file of the node names it. Paths are those of the
// view. Private to this library.
#pragma once

#include "rescue/advice/node/inventory.h"

namespace rescue::node {

// The one rule for what a copy is. Returns the entry for data that nothing names: it is set aside or
// unknown. `own` is the data directory from which it is seen, if there is one.
DataDirectory JudgeUnconfigured(std::string_view path, std::optional<std::string_view> own = {});

// Whether etcd may be using `path`, because only a default suggests that it uses `entry` beside it.
bool MayBeUsedInstead(std::string_view path, const DataDirectory& entry);

// Returns the user of etcd's pod, if the directory is on a volume of Gardener that shows it.
std::optional<EtcdUser> FindVolumeUser(const FileView& view, std::string_view data_directory);

// A program with a built-in etcd keeps it in its state directory, /var/lib/UNIT. Returns that systemd
// unit, or an empty string.
std::string FindOwningUnit(const FileView& root, std::string_view data_directory);

// Returns "DIR/volumes/NAME" for a directory in a volume of Docker or Podman, or an empty string.
std::string ContainerVolumeOf(std::string_view data_directory);

// Sets the kind of a layout that has none, if its place shows how etcd is started.
void DescribeByPlace(const FileView& root, Layout& layout);

}  // namespace rescue::node
