// etcd preallocates its files, so most of a WAL segment has often never been written.
#pragma once

#include "rescue/common/base/file.h"

namespace rescue {

// Returns the offset, `from` or later, after which the file system has no data for the file. If
// that cannot be determined, it returns the file's size.
std::uint64_t FindTrailingHole(const ReadableFile& file, std::uint64_t from);

}  // namespace rescue
