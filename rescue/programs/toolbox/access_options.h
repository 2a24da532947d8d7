// The options with which `diagnose` and `rejoin` reach a cluster, named as etcdctl's.
#pragma once

#include "rescue/programs/toolbox/words.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::cli {

void AddAccessOptions(CLI::App& command, datadir::ClusterAccess& access);

// Like etcdctl, this takes HOST:PORT for an endpoint.
datadir::ClusterAccess WithSchemes(datadir::ClusterAccess access);

}  // namespace rescue::cli
