// Finds the programs and services that a running machine has for an operator's commands.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// `root` is the machine's root, and `search_path` the value of PATH for the operator's commands.
InstalledPrograms FindInstalledPrograms(const FileView& root, const Layout& layout,
                                        std::string_view search_path);

// Returns how kubelet runs on this machine.
Kubelet FindKubelet(const FileView& root, const Layout& layout, std::string_view search_path);

}  // namespace rescue::node
