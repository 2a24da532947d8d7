// Reads the KeyIndex of a member's files: the records of its database, and the writes that are only
// in its WAL.
#pragma once

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/key_index.h"

namespace rescue::etcd {

// Returns the state that `findings` describe, also if etcd goes on writing. KeyIndex::gap says what
// could not be read. Returns null if nothing could.
std::shared_ptr<KeyIndex> ReadKeys(const FileView& data, const Findings& findings);

// Sets KeyVersion::is_unlogged. The WAL has checksums, so it shows whether a record that differs
// from another copy's was written or is corrupt.
void MarkUnloggedValues(const FileView& data, const Findings& findings, KeyIndex& index);

}  // namespace rescue::etcd
