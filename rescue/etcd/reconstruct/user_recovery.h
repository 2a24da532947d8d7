// Recovers the users and roles as they were at one entry of the WAL.
//
// It starts from a root page. What that has lost comes from a free page or a backup, and the WAL
// brings the result forward or back. etcd rejects a request that names another revision of the
// users, so it can replay the WAL only from the users of that moment.
#pragma once

#include "rescue/etcd/reconstruct/root_state.h"

namespace rescue::etcd {

struct RecoveredUsers {
  SmallBuckets buckets;
  Users users;
  std::string doubt;           // one sentence; empty if they are exact
  bool disables_auth = false;  // Nothing has the root user. A plan needs consent to this.
};

// `roots` are ordered newest first. `fits_wal` is false if the WAL is missing or has another history.
Result<RecoveredUsers> RecoverUsers(std::span<const RootPage> roots,
                                    std::span<const ScannedFile> files, const DamagedMember& member,
                                    std::uint64_t index, bool fits_wal);

}  // namespace rescue::etcd
