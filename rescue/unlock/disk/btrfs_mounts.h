// Finds out whether a device belongs to a mounted btrfs file system. mountinfo lists btrfs under an
// anonymous device number and names only one of its devices, so the usual lookup by number fails.
#pragma once

#include "rescue/unlock/disk/block_device.h"

namespace rescue::disk {

// Returns the mount point of the btrfs file system that uses the device with this kernel name
// ("sda2"), or nullopt if this mount namespace has none. An unmounted clone with the same UUID is
// not affected.
std::optional<std::string> FindBtrfsMount(const std::string& name, const SystemPaths& system);

}  // namespace rescue::disk
