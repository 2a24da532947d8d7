// Reads the keys of a backup, for a comparison with the copies that it would replace.
#pragma once

#include "rescue/etcd/backup/restore_source.h"
#include "rescue/etcd/compare/copy.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::backup {

etcd::KeyState StateAfter(const Event& event);

// Reads the snapshot and its deltas once. Returns null if that fails; the restore itself then
// reports what is wrong.
std::shared_ptr<const etcd::KeyIndex> ReadKeys(const Source& source);

}  // namespace rescue::backup
