// The reader process: it answers one RemoteFiles (repair/store/remote_files.h) from an object store.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::store {

// Gives up root's privileges, serves until the requests end, and exits the process. `pipes` is the
// directory with the rescue image's two pipes. If it is empty, standard input and output are used.
[[noreturn]] void ServeAndExit(const std::string& pipes);

}  // namespace rescue::store
