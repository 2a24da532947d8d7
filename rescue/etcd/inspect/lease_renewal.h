// When the cluster last lived, by what Kubernetes has written: each node renews a lease every ten
// seconds. The files are younger than that, because an etcd that waits for others writes them anew
// whenever it is started.
#pragma once

#include "rescue/etcd/bolt/database.h"

namespace rescue::etcd {

struct Findings;

// Seconds since 1970; 0 where nothing tells. Of the newest entries and records only. `data` is what
// the findings were made from. Fails only when something could not be read.
Result<std::int64_t> LastRenewal(const FileView& data, const Findings& findings);

// The same for a database alone, such as a snapshot.
Result<std::int64_t> LastRenewal(const bolt::Database& database);

// When a lease of Kubernetes' was renewed, by the value that was written; 0: it is none.
std::int64_t RenewedAt(std::string_view key, ByteView value);

}  // namespace rescue::etcd
