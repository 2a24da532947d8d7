// One snapshot or backend, by its path on this machine.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"

namespace rescue::session {

// Fails with kUsage "not-a-file" for a pipe, and for "-".
Status RefusePipe(const std::string& path);

// Opens a snapshot or a backend by its path on this machine, for the time of the call; one that its
// name says is compressed, as in a backup store, is decompressed. Errors: kUsage "not-found" or
// "not-a-file"; kRefused "in-use" when etcd has it open; those of backup::OpenFull.
Status LookAtFile(const std::string& path,
                  const std::function<Status(const ReadableFile& file)>& look);

}  // namespace rescue::session
