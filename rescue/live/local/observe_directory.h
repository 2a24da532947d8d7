// Observes a data directory of this machine, together with its etcd and the other members.
#pragma once

#include "rescue/repair/observe/observe.h"

namespace rescue::live {

observe::Observed Observe(const datadir::Target& target, const observe::Options& options = {});

// For a data directory that OpenDirectory has failed to open with `error`. Returns that error unless
// the directory is unreadable, or is missing although the node's etcd needs it.
Result<observe::Observed> ObserveUnopened(const std::string& directory, const Error& error,
                                          const observe::Options& options = {});

// Opens the directory, and observes it even if that fails. An empty name stands for a machine on
// which the search has found no directory.
Result<observe::Observed> ObserveDirectory(const std::string& directory, const std::string& journal,
                                           const std::string& wal_directory,
                                           const observe::Options& options,
                                           observe::LiveSource& source);

// Observes Inventory::MissingDirectory(), if there is one.
std::optional<observe::Observed> ObserveMissingDirectory();

}  // namespace rescue::live
