// Files that the program keeps: journals, reports, sealed secrets.
#pragma once

#include "rescue/common/base/file.h"

namespace rescue {

// Of a new file beside `data` (rooted at a data directory): whoever the data belongs to can go on
// with it, as etcd's own user does. Who is not root can only make files of their own.
Attributes KeptBeside(const FileView& data, std::uint32_t mode);
// Of a new file that belongs to this process's user.
Attributes OwnAttributes(std::uint32_t mode);

// A file that has its name only when all of it is there, whatever ends the program or the machine.
// Fails with "exists" when the name is taken. The directory is to be synced by the caller.
Status WriteWhole(FileSystem& files, std::string_view path, const Attributes& attributes,
                  ByteView content);
// The same for a path of the running system, whose directory it syncs. With `replace`, an existing
// file is replaced.
Status WriteWhole(const std::string& path, ByteView content, bool replace,
                  std::uint32_t mode = 0600);

// Makes the name of a new file or directory of the running system durable. A directory that we may
// not read, or whose file system cannot sync directories, is no error.
Status SyncParentOf(const std::string& path);

}  // namespace rescue
