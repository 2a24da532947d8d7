// Adapts a row's commands to the programs and units that one running node really has.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// `root` is the machine's root, and `search_path` the value of PATH for the operator's commands.
// `kind` is the row for the data directory of `layout`.
const NodeKind& WithInstalledPrograms(const FileView& root, const Layout& layout,
                                      const NodeKind& kind, std::string_view search_path);

// Returns how kubelet runs on this machine.
Kubelet FindKubelet(const FileView& root, const Layout& layout, std::string_view search_path);

}  // namespace rescue::node
