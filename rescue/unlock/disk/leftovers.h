// What a run of ours that was killed has left open.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::disk {

// "etcd-rescue-d0fd6f46-812-1", for a disk with this UUID: no two volumes on this machine share a
// name, and whose it was can be told from it.
std::string NewName(const std::string& uuid);
// The process that has made a mapping or mount point of this name; 0: none of ours.
pid_t OwnerOf(std::string_view name);

// Unmounts and closes all that processes have left which are gone. What cannot be closed, because
// somebody uses it, stays as it is.
void CloseLeftovers();

}  // namespace rescue::disk
