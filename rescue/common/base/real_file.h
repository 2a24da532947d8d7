// An open regular file of this machine, as a ReadableFile.
#pragma once

#include <sys/stat.h>

#include "rescue/common/base/file.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue {

// `status` is that of `fd`, and `name` is for messages.
std::unique_ptr<ReadableFile> MakeRealFile(UniqueFd fd, const struct stat& status,
                                           std::string name);

// Asks the kernel to fetch a range of a file or device in large requests, without waiting for them.
// Its own read-ahead uses 128 KiB, and a cloud disk limits the number of requests.
void Prefetch(int fd, const ByteRange& range);

}  // namespace rescue
