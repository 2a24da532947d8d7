// K3s and RKE2 read some keys from the database file before they start etcd, so for them a rebuild
// cannot leave an empty database. This replays the start of the WAL, up to the last request that
// writes such a key. etcd replays the rest. Private to this library.
#pragma once

#include "rescue/etcd/bolt/transaction.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct ReplayedKeys {
  std::uint64_t through = 0;  // the last entry that is applied; 0 if no request names such a key
  // The keys, leases, compaction and cluster version after that entry. It has no members.
  bolt::TransactionRequest request;
};

// The WAL must begin with the first entry of its cluster. Error "keys-not-replayable"
// (kDataDamaged) if the effect of an entry cannot be proven.
Result<ReplayedKeys> ReplayKeysBelow(const FileView& data, const Findings& findings,
                                     std::string_view prefix);

}  // namespace rescue::etcd
