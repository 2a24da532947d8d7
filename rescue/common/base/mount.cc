#include "rescue/common/base/mount.h"

#include <fcntl.h>
#ifndef RESCUE_STATIC
#include <libmount/libmount.h>
#endif
#include <sys/stat.h>

#include "rescue/common/base/real_file_system.h"
#include "rescue/common/base/signals_wait.h"

namespace rescue {

#ifdef RESCUE_STATIC

std::expected<void, int> MountAt(const MountRequest&, const std::string&) {
  return std::unexpected(ENOSYS);
}
std::expected<void, int> UnmountAt(const std::string&) { return std::unexpected(ENOSYS); }
std::expected<UniqueFd, int> MountDetached(const MountRequest&) { return std::unexpected(ENOSYS); }

#else

namespace {

using MountContext = std::unique_ptr<libmnt_context, void (*)(libmnt_context*)>;

// Returns null if there is no memory. The kernel decides who may mount, not libmount.
MountContext NewMountContext(const std::string& target) {
  MountContext context(mnt_new_context(), mnt_free_context);
  const bool is_ready = context && mnt_context_force_unrestricted(context.get()) == 0 &&
                        mnt_context_set_optsmode(context.get(), MNT_OMODE_NOTAB) == 0 &&
                        mnt_context_disable_mtab(context.get(), 1) == 0 &&
                        mnt_context_disable_helpers(context.get(), 1) == 0 &&
                        mnt_context_disable_canonicalize(context.get(), 1) == 0 &&
                        mnt_context_disable_swapmatch(context.get(), 1) == 0 &&
                        mnt_context_set_target(context.get(), target.c_str()) == 0;
  if (!is_ready) context.reset();
  return context;
}

// `code` is what mnt_context_mount or mnt_context_umount returned.
std::expected<void, int> MountResult(const MountContext& context, int code) {
  if (code == 0 && mnt_context_get_status(context.get()) == 1) return {};
  if (const int error = mnt_context_get_syscall_errno(context.get())) return std::unexpected(error);
  // libmount's own error codes begin at MNT_ERR_NOFSTAB.
  return std::unexpected(code < 0 && code > -MNT_ERR_NOFSTAB ? -code : EINVAL);
}

std::expected<void, int> UnmountWithLibmount(const std::string& target, bool is_lazy) {
  const MountContext context = NewMountContext(target);
  if (!context || mnt_context_enable_lazy(context.get(), is_lazy ? 1 : 0) != 0) {
    return std::unexpected(ENOMEM);
  }
  return MountResult(context, mnt_context_umount(context.get()));
}

}  // namespace

std::expected<void, int> MountAt(const MountRequest& request, const std::string& target) {
  // A link on an untrusted disk must not lead to this machine's files.
  if (!RealFileSystem::ConfinesPaths()) return std::unexpected(ENOSYS);
  const MountContext context = NewMountContext(target);
  if (!context || mnt_context_enable_rwonly_mount(context.get(), 1) != 0 ||
      mnt_context_set_source(context.get(), request.source.c_str()) != 0 ||
      mnt_context_set_fstype(context.get(), request.type.c_str()) != 0 ||
      mnt_context_set_options(context.get(), request.options.c_str()) != 0) {
    return std::unexpected(ENOMEM);
  }
  return MountResult(context, mnt_context_mount(context.get()));
}

std::expected<void, int> UnmountAt(const std::string& target) {
  // libmount passes UMOUNT_NOFOLLOW only for unprivileged users.
  struct stat status{};
  if (::lstat(target.c_str(), &status) == 0 && S_ISLNK(status.st_mode)) {
    return std::unexpected(EINVAL);
  }
  return UnmountWithLibmount(target, /*is_lazy=*/false);
}

// libmount needs a mount point, so the mount has one until its root directory is open.
std::expected<UniqueFd, int> MountDetached(const MountRequest& request) {
  const SignalsWait until_detached;
  std::string target = "/run/etcd-rescue-mount-XXXXXX";
  if (::mkdtemp(target.data()) == nullptr) return std::unexpected(errno);
  auto result = compat::AndThen(MountAt(request, target), [&]() -> std::expected<UniqueFd, int> {
    UniqueFd root(::open(target.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    const int error = errno;
    const auto detached = UnmountWithLibmount(target, /*is_lazy=*/true);
    if (!root || !detached) return std::unexpected(root ? detached.error() : error);
    return root;
  });
  (void)::rmdir(target.c_str());
  return result;
}

#endif

}  // namespace rescue
