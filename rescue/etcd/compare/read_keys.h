// Reads the KeyIndex of a member's files: the records of its database, and the writes that are only
// in its WAL.
#pragma once

#include "rescue/etcd/compare/copy.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::etcd {

// Returns the state that `findings` describe, also if etcd goes on writing. KeyIndex::gap says what
// could not be read. Returns null if nothing could.
std::shared_ptr<KeyIndex> ReadKeys(const FileView& data, const Findings& findings);

struct KeyReading {
  std::optional<HashOptions> hash = {};  // to hash the database in the same pass
  // The WAL is read up to this entry, and counts as committed that far.
  std::optional<std::uint64_t> through = {};
  std::uint64_t after = 0;  // The database's records up to this revision are skipped.
  std::function<void(const WrittenRecord&)> on_logged_write = {};
};
struct KeysAndHash {
  std::shared_ptr<KeyIndex> keys;
  std::optional<KeySpaceHash> hash;  // absent if the database is corrupt, or changes meanwhile
  bool is_exact = true;              // The outcome of every request in the WAL is known.
  bool is_outdated = false;  // etcd has compacted records or purged entries that were needed.
};
KeysAndHash ReadKeysAndHash(const FileView& data, const Findings& findings,
                            const KeyReading& reading);

AuthState AuthStateOf(const Users& users);

// Sets KeyVersion::is_unlogged. The WAL has checksums, so it shows whether a record that differs
// from another copy's was written or is corrupt. Returns false if the WAL cannot be read.
bool MarkUnloggedValues(const FileView& data, const Findings& findings, KeyIndex& index);

// Returns the revision of the oldest current value that the WAL has written, or 0 if there is none.
std::uint64_t FindFirstLoggedWrite(const FileView& data, const Findings& findings, KeyIndex index);

// Sets KeyVersion::is_superseded in the member's keys. A member that has diverged still gets its
// leader's requests, but may skip or reject them. The WAL is read again for those that have arrived
// since `findings`, because the cluster's keys were read later.
void MarkSupersededWrites(const FileView& data, const Findings& findings, const Copy& cluster,
                          Copy& member);

}  // namespace rescue::etcd
