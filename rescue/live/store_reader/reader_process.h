// Starts the reader as a child of the toolbox.
#pragma once

#include "rescue/repair/store/remote_files.h"

namespace rescue::store {

// Runs this program again, as `etcd-rescue read-store`.
Result<ReaderPipes> StartReader();

}  // namespace rescue::store
