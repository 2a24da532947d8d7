// What a compaction needs from its surroundings: the quota and free space. Private to this library.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::session {

// Adds the node's quota to Plan::compaction, if the plan has one.
void NoteQuota(const datadir::Target& target, etcd::Plan& plan);

// Error kRefused "no-space", with the amount that is missing for the new database and the journal.
Status CheckRoomForCompaction(const datadir::Target& target, const etcd::Plan& plan);

}  // namespace rescue::session
