// Searches for the manifest of a static pod that was moved away to stop etcd. Private to this library.
#pragma once

#include "rescue/advice/node/etcd_start.h"

namespace rescue::node {

// kubelet runs a manifest as root, and some of the searched directories are open to all users. A file
// is therefore read only if root owns it and no other user can write it. If another candidate
// differs from it, Node::manifest_doubt is set.
void ReadMovedManifest(const NodeFiles& files, const NodeKind& kind, Said& said);

}  // namespace rescue::node
