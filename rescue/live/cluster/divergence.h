// Finds members of one serving cluster that have different data, where their hashes cannot show it.
// A member that lacks writes rejects every compaction above its revision, and from then on its hash
// covers other revisions than that of the others. `diagnose`, `check` and `rejoin` all use this.
#pragma once

#include "rescue/live/cluster/etcd_client.h"

namespace rescue::live {

struct ServingMember {
  std::optional<std::uint64_t> revision = {};  // the last one seen; it is asked for if it is absent
  std::function<std::optional<std::uint64_t>()> ask_revision = {};
  std::function<bool()> confirm_read = {};  // a linearizable one
  std::optional<std::uint64_t> lacked_revision = {};
};

// A member that has confirmed a read, and still lacks a revision that another had before that read,
// has diverged. Sets `lacked_revision` for each such member, and returns whether there is one.
// Neither writes nor compactions in the meantime can cause that.
bool FindLackedRevisions(std::span<ServingMember> members);

// Returns a checksum of the keys that are live at `revision`, which no compaction before it changes.
Result<std::uint32_t> HashLiveKeys(EtcdClient& client, const std::string& endpoint,
                                   std::uint64_t revision);

}  // namespace rescue::live
