// A value that continues in a stale overflow page is corrupt, although its leaf is valid. The structure
// check notes which pages look like that (bolt::OverflowState). The WAL, a second copy or the
// value's own format decides.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// Returns the keys that have such a value.
Result<std::set<std::string>> FindTornValues(const FileView& data, const Findings& findings);

}  // namespace rescue::etcd
