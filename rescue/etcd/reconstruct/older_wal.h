// Keeps what a WAL proves if it is older than the pages, as in a copy of a running member.
//
// A compaction after the WAL's end removes the records that later writes have replaced. If such a
// write is lost, only the WAL has a value for its key. The replay (segment_replay.h) does not supply
// all of them: after a purge, deletions of unknown keys leave revisions and sub revisions open.
#pragma once

#include "rescue/etcd/reconstruct/segment_replay.h"
#include "rescue/etcd/reconstruct/wal_fill.h"

namespace rescue::etcd {

// A write that is newer than every known record of its key.
struct MissingWrite {
  std::uint64_t revision = 0;  // the lowest that it can have had, so that it hides nothing newer
  WrittenRecord record;
};

struct MissingWrites {
  std::vector<MissingWrite> writes;
  std::vector<KeyDoubt> doubts;
};

// Returns each key's last unconditional write, unless the history has that write or a newer one.
// `writes` are ordered oldest first.
MissingWrites FindMissingWrites(std::span<const PendingWrite> writes, const KeyHistory& history,
                                std::uint64_t compacted);

}  // namespace rescue::etcd
