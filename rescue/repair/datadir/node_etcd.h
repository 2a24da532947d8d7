// Which etcd the node of a data directory will start, as an inspection needs to know it.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

etcd::NodeEtcd EtcdOfNode(const Target& target);

// The same with its owner, its name and its peer URLs.
etcd::NodeEtcd EtcdForRestore(const Target& target);

}  // namespace rescue::datadir
