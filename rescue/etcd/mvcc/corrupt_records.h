// Finds the records whose key or value has changed on the disk, and whose write is still in the WAL.
//
// The WAL also holds requests that failed, and the real write may have been purged. So a record is
// corrupt only if its write must be at that place in the WAL, and differs as damage would make it:
// by one bit, or by zeros.
#pragma once

#include "rescue/etcd/mvcc/alignment.h"

namespace rescue::etcd {

struct CorruptRecord {
  Revision revision;
  std::string_view key;  // as it was written; both views point into the window
  ByteView value;
};

// Returns the stored value of a record, or nullopt if the record is of no interest.
using StoredValueReader = std::function<Result<std::optional<Bytes>>(const Revision&)>;

// `window` is from `log`, and has been matched with `revisions`.
Result<std::vector<CorruptRecord>> FindCorruptRecords(const raftlog::Log& log,
                                                      std::span<const WalRequest> window,
                                                      std::span<const RevisionRecords> revisions,
                                                      const StoredValueReader& read_value);

}  // namespace rescue::etcd
