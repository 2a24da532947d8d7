// Lets a command read a running etcd's files as if that etcd were stopped.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// A database of up to this size is copied into memory. That takes about as long as the 100 ms between
// two commits of a busy etcd, and the memory may count against the limit of etcd's pod.
inline constexpr std::uint64_t kMaxPinnedInMemory = 256 * kMiB;

// Replaces `target.data` by a view that shows the database as of one commit, and the WAL as of a
// moment after that. A database above `memory_limit` is read in place, and reading it fails with a
// read error as soon as etcd has committed again. Error: kRefused "etcd-writes".
Status PinData(Target& target, std::uint64_t memory_limit = kMaxPinnedInMemory);

}  // namespace rescue::datadir
