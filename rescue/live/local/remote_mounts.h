// File systems whose server may be gone, such as NFS and FUSE. Every system call on such a mount can
// block for ever, so it is tried in a child process first.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::host {

bool IsRemoteFileSystem(std::string_view type);

// The mount points of this machine's remote file systems, as they were at the first call.
const std::set<std::string>& RemoteMountPoints();

// Returns whether the file system at this path answers within half a second. The answer is kept for
// the rest of the run.
bool Responds(const std::string& mount_point);

// For SetPathGuard: false for the mount point of a remote file system that does not respond.
bool MayTouch(const std::string& path);

// Error "io" if the path leads through such a mount point.
Status RefuseDeadMount(const std::string& path);

}  // namespace rescue::host
