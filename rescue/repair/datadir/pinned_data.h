// Lets a command read a running etcd's files as if that etcd were stopped.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// Replaces `target.data` by a view that shows the database as of one commit (mvcc/pinned_commit.h),
// and the WAL as of a moment after that. Error: kRefused "etcd-writes".
Status PinData(Target& target);

}  // namespace rescue::datadir
