// Etcd's data may have a disk of its own: what kind of node it belongs to, and how etcd is started
// there, then stands on the node's root. Private to this library.
#pragma once

#include "rescue/advice/node/layout.h"
#include "rescue/repair/disks/choose_disk.h"
#include "rescue/unlock/disk/find.h"

namespace rescue::session {

// What another attached disk says of the etcd whose data is here; `layout` is what the volume with
// the data says itself. No disk may be open.
std::optional<node::Layout> LookBeside(const disk::FoundDisk& data, const node::Layout& layout);

}  // namespace rescue::session
