// Whether a member's WAL has every write of a store's delta snapshots. A restore replays either the
// WAL or the deltas, so the WAL may replace them only if that is proven. Private to this library.
#pragma once

#include "rescue/etcd/backup/restore_source.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::backup {

struct WalReach {
  std::uint64_t revision = 0;  // The WAL has every write of the store up to this revision.
  std::uint64_t index = 0;     // the entry that wrote that revision
};

// Replays the WAL up to the entry `through`, or to the store's end. `both` shows the source's full
// snapshot together with a WAL that continues it, and `joined` describes that.
//
// Counting entries would prove nothing, because a WAL also has the requests that changed no key.
Result<WalReach> MeasureWalReach(const FileView& both, const etcd::Findings& joined,
                                 std::uint64_t through, const Source& source);

}  // namespace rescue::backup
