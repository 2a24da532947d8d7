// Which etcd the node of a data directory will start, as an inspection needs to know it.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::datadir {

etcd::NodeEtcd EtcdOfNode(const Target& target);

}  // namespace rescue::datadir
