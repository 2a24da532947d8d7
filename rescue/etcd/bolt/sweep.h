// Reads the leaves of an aged bucket in the order of the file, and delivers them in key order.
//
// After some compactions, etcd's leaves are scattered, and a walk in key order needs a disk request
// for almost each. A sweep keeps a short extract of each leaf instead, and sorts those. If the
// extracts exceed their memory, further sweeps read the remaining leaves.
#pragma once

#include "rescue/etcd/bolt/database.h"

namespace rescue::bolt {

struct SweepRequest {
  ByteView from = {};
  ByteView until = {};  // exclusive; empty means no limit
  // Appends what is needed of a record to its leaf's extract. Returns false for an invalid record.
  std::function<bool(ByteView key, ByteView value, std::string& extract)> extract;
  // Gets the extracts in key order. Returns false to end the walk.
  std::function<bool(std::string_view extract)> deliver;
  std::uint64_t max_bytes = 0;  // of extracts; 0 means a thirty-second of the file, or 16 MiB
};

struct Swept {
  bool is_finished = false;
  // Otherwise the caller goes on with Bucket::ForEach, after these records.
  std::uint64_t records = 0;
  Bytes last_key;
};

// Leaves the rest to the caller if the leaves are few or nearly in order, if anything is corrupt or
// unreadable, and if there is a newer commit. So it reports no errors, and is safe beside etcd.
Swept Sweep(const Bucket& bucket, const SweepRequest& request);

}  // namespace rescue::bolt
