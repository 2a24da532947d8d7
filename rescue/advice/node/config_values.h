// Finds the values in etcd's --config-file that are valid YAML, but that etcd rejects. Private to
// this library.
#pragma once

#include "rescue/advice/node/manifest.h"

namespace YAML {
class Node;
}

namespace rescue::node {

// Checks the numbers and URLs that all versions have. etcd's log shows any other rejected value.
std::vector<LineFault> FindRejectedValues(const YAML::Node& config);

}  // namespace rescue::node
