// What etcd reads of its backend when it starts: every record of every bucket. One that it cannot
// decode ends it, at every start.
//
// Sources: mvcc/kvstore.go (restoreChunk), lease/lessor.go (initAndRecover), auth/store.go
// (NewAuthStore, getAllUsers), v3alarm/alarms.go (restore), membership/store.go and
// storage/schema (members, cluster, meta); the same records in 3.4 to 3.7.
#pragma once

#include "rescue/etcd/bolt/check.h"

namespace rescue::etcd {

// For bolt::Check.
extern const bolt::RecordRules kRecordRules;

// etcd has only buckets at the top level, and only keys in them. It starts with anything else, but
// then fails to hash, compact or defragment. Returns what is out of place, or an empty string.
std::string FindForeignBucket(const bolt::CheckReport& check);

}  // namespace rescue::etcd
