// The user that etcd runs as.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

// Returns the user of etcd's unit, or else the owner of its files unless that is root. The target
// need not be open.
std::optional<node::EtcdUser> FindEtcdUser(const Target& target);

// Returns the ID of that user, or 0.
std::uint32_t EtcdUidOf(const Target& target);

}  // namespace rescue::datadir
