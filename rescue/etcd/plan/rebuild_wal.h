// What the rebuild strategy needs from a WAL that etcd will replay from entry 1: that no data came
// before it, and that today's etcd can apply each of its entries. Private to this library.
#pragma once

#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

inline Prose UseBackup() {
  return Offer("restore from a backup[ (<--from>)], or use another survivor");
}

bool WasRescuedBefore(const Findings& findings);

// Fails if the WAL lacks some of the cluster's writes. Otherwise returns a warning about requests
// that leave a doubt, or an empty string.
Result<std::string> NeedWholeWal(const FileView& data, const Findings& findings);

// Overwrites the entries on which the cluster's present version of etcd would exit.
Status AddReplayableEntries(const FileView& data, const Findings& findings, edit::EditList& edits);

}  // namespace rescue::etcd
