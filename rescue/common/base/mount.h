// Mounting and unmounting with libmount. Only the arguments count: fstab, utab and mount helpers
// are never used. Errors are errno values, because each caller words its own message. The static
// binary mounts nothing and returns ENOSYS.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue {

struct MountRequest {
  std::string source;
  std::string type;
  std::string options;  // as for mount(8): "ro,nosuid,umask=0077"
};

// A writable mount of a read-only device fails; it is not retried read-only.
std::expected<void, int> MountAt(const MountRequest& request, const std::string& target);

// Returns EINVAL if `target` is not a mount point. A symbolic link is not followed.
std::expected<void, int> UnmountAt(const std::string& target);

// Returns the root directory of a mount that has no mount point. The kernel unmounts it when the
// descriptor is closed, however the process ends.
std::expected<UniqueFd, int> MountDetached(const MountRequest& request);

}  // namespace rescue
