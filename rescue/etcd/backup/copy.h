// Copies a backup's plain bytes into a file, while a second thread reads them back and hashes them.
// The digest is therefore that of what was written.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/backup/snapshot_file.h"
#include "rescue/etcd/backup/stored_object.h"

namespace rescue::backup {

// `path` exists and is empty. `progress` is told how many plain bytes are copied. Memory: a few
// MiB. Errors: those of the source and of the file.
Result<Digested> CopyHashed(ByteSource& source, FileSystem& files, const std::string& path,
                            const std::function<void(std::uint64_t)>& progress = {});

// The same for a file that is stored as it is. The kernel copies it, if it can.
Result<Digested> CopyFileHashed(const ReadableFile& source, FileSystem& files,
                                const std::string& path,
                                const std::function<void(std::uint64_t)>& progress = {});

}  // namespace rescue::backup
