// Reads the KeyIndex of a member's files: the records of its database, and the writes that are only
// in its WAL.
#pragma once

#include "rescue/etcd/compare/key_index.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/keyspace.h"

namespace rescue::etcd {

// Returns the state that `findings` describe, also if etcd goes on writing. KeyIndex::gap says what
// could not be read. Returns null if nothing could.
std::shared_ptr<KeyIndex> ReadKeys(const FileView& data, const Findings& findings);

// The same, with the database's hash from the same pass. That is missing if the database is corrupt,
// or changes meanwhile.
struct KeysAndHash {
  std::shared_ptr<KeyIndex> keys;
  std::optional<KeySpaceHash> hash;
};
KeysAndHash ReadKeysAndHash(const FileView& data, const Findings& findings,
                            const std::optional<HashOptions>& hash);

// Sets KeyVersion::is_unlogged. The WAL has checksums, so it shows whether a record that differs
// from another copy's was written or is corrupt.
void MarkUnloggedValues(const FileView& data, const Findings& findings, KeyIndex& index);

}  // namespace rescue::etcd
