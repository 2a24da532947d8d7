// Reads the keys of a backup, for a comparison with the copies that it would replace.
#pragma once

#include "rescue/etcd/backup/restore_source.h"
#include "rescue/etcd/inspect/copy.h"

namespace rescue::backup {

// Reads the snapshot and its deltas once. Returns null if that fails; the restore itself then
// reports what is wrong.
std::shared_ptr<const etcd::KeyIndex> ReadKeys(const Source& source);

}  // namespace rescue::backup
