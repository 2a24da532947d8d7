// What Docker has recorded about the last run of etcd's container.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::live {

struct ContainerState {
  bool is_restarting = false;  // Docker waits before it starts the container again
  std::string failure;         // how it has ended, unless it has exited normally or was stopped
};

// Returns the default for an etcd that is no container of Docker.
ContainerState ReadContainerState(const FileView& root, const node::Layout& layout);

}  // namespace rescue::live
