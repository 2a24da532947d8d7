// A value that continues in a stale overflow page is corrupt, although its leaf is valid. The structure
// check notes which pages look like that (bolt::OverflowState). The WAL, a second copy or the
// value's own format decides.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// Returns true if so many values end in zeros that the clients seem to pad their data. Only a scan
// of all pages can then tell which of them are torn.
bool HasManyPaddedValues(const Findings& findings);

// Returns the keys that have such a value. Of many padded ones, it has only those that do not decode.
Result<std::set<std::string>> FindTornValues(const FileView& data, const Findings& findings);

}  // namespace rescue::etcd
