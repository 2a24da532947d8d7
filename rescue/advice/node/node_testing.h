// Nodes for tests that read no files.
#pragma once

#include "rescue/advice/node/node.h"

namespace rescue::node::testing {

// Returns a node whose files have shown that it has the defaults of its kind.
inline Node UsualNode(std::string_view kind) {
  Node node = NodeOfKind(KindOf(kind));
  node.data_directory.value = node.kind->data_directory;
  if (kind == "container") {
    node.runtime.value = "docker";
    node.container.value = "etcd";
  }
  if (node.kind->supervisor == Supervisor::kStatefulSet) {
    node.name_space.value = "shop";
    node.stateful_set.value = "etcd";
    node.replicas.value = "3";
  }
  for (NodeField* const field :
       {&node.unit, &node.manifest, &node.manifest_directory, &node.pod_container, &node.home,
        &node.data_directory, &node.runtime, &node.container, &node.name_space, &node.stateful_set,
        &node.replicas}) {
    field->source = "the test";
  }
  return node;
}

}  // namespace rescue::node::testing
