// A machine on which etcd has never run: whom the others will know it as.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::cli {

struct OwnNames {
  std::string name;      // as kubelet and kubeadm call the node
  std::string peer_url;  // at the address that others reach
};

// Nothing where one of them cannot be told.
std::optional<OwnNames> NamesOfThisMachine();

// The interface of the default route, from what /proc/net/route says; "" without one.
std::string DefaultInterface(std::string_view routes);

}  // namespace rescue::cli
