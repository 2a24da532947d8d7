// Works on a data directory while etcd may be using it.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// A write that happens during a read looks like corruption. This calls `read` until it returns
// true, or until no file has changed during a call. Returns false if etcd never pauses for long
// enough.
bool ReadConsistently(const Target& target, const std::function<bool()>& read);
// The error for that case.
std::unexpected<Error> WritesTooMuch(const Target& target, std::string_view writer = "etcd");

// Returns the check that edit::Apply runs after its last edit. An etcd that was started during the
// change has the old database open, and would lose every write if that file has been replaced. The
// check then calls `stop_etcd`, and fails with kRefused "in-use" if the old file is still open.
std::function<Status()> CheckOldDatabaseUnused(const Target& target,
                                               std::function<Status()> stop_etcd = {});

}  // namespace rescue::datadir
