// A backup is a copy that may be damaged too: etcd runs on after silent damage, and the next
// snapshot copies it, with a correct checksum.
#pragma once

#include "rescue/etcd/backup/restore_source.h"

namespace rescue::backup {

// Each one takes a pass over the snapshot, and for a merge another one over the member.
inline constexpr std::size_t kMaxSnapshotsTried = 10;

// Inspects the full snapshot of `source`, with the help of the WAL of the member `old`.
Result<SnapshotDamage> FindDamage(const FileView& data, const etcd::Findings& old,
                                  const Source& source);

// Returns the chain with which a restore over the member `old` is planned. If that member is
// corrupt, the snapshot gets the same inspection. A damaged one is skipped if others reach the same
// revision, or if it is a plain snapshot that cannot be restored. Otherwise Source::damage is set.
Result<Source> FindSoundSource(const FileView& data, const etcd::Findings& old, Source source);

}  // namespace rescue::backup
