// The part of an inspection that reads the membership changes and the unapplied entries of the WAL.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// `findings` must have a log.
Status InspectEntries(const FileView& data, Findings& findings);

}  // namespace rescue::etcd
