#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// What the node's other files say. Absent for a data directory of no known node.
struct NodeFacts {
  Layout layout;
  NodeState node_state;               // of a state disk
  std::vector<std::string> warnings;  // one line each
};

}  // namespace rescue::node
