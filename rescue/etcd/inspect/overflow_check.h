// A value that continues in a stale overflow page is corrupt, although its leaf is valid. The structure
// check notes which pages look like that (bolt::OverflowState). The WAL or a second copy decides.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// Returns the leaves of the key space that hold such a value.
Result<std::set<std::uint64_t>> FindStaleOverflows(const FileView& data, const Findings& findings);

}  // namespace rescue::etcd
