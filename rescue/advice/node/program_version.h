// Finds the version of an etcd program without running it.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue::node {

// Returns a version such as "3.6.4" from the list of modules that Go stores in a program. Returns ""
// if the file cannot be read or has no such list, as with Debian's builds.
std::string ReadEtcdVersion(const FileView& view, std::string_view path);

}  // namespace rescue::node
