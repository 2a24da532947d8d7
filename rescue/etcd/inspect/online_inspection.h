// Checks the database of a running etcd, as Inspect does for a stopped one: its structure, its
// values, and its newest records against the WAL.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct OnlineVerdict {
  std::string damage;     // one line; empty if none was found
  bool is_fatal = false;  // etcd will exit on it
  // As DescribeConfirmedValues returns it. Empty if etcd kept rewriting the database, so that it
  // could not be compared with the WAL.
  std::string confirmed_values = {};
  bool has_failed_guards = false;  // as in HistoryVerdict
};

// `findings` are those of a quick inspection of `data`.
Result<OnlineVerdict> CheckBesideEtcd(const FileView& data, const Findings& findings);

}  // namespace rescue::etcd
