#include "rescue/repair/datadir/etcd_user.h"

#include <fcntl.h>
#include <sys/stat.h>

namespace rescue::datadir {

std::optional<node::EtcdUser> FindEtcdUser(const Target& target) {
  if (target.node && target.node->layout.user) return target.node->layout.user;
  // In a pod, the volume itself may belong to root.
  for (const char* const path : {"member", ""}) {
    struct stat status{};
    if (target.volume == nullptr) {
      (void)::stat(JoinPath(target.name, path).c_str(), &status);
    } else if (target.places.directory != nullptr) {
      const auto fd = target.places.directory->OpenDescriptor(path, O_PATH);
      if (fd) (void)::fstat(fd->get(), &status);
    }
    if (status.st_uid != 0) {
      return node::EtcdUser{std::to_string(status.st_uid), status.st_uid, status.st_gid};
    }
  }
  return std::nullopt;
}

std::uint32_t EtcdUidOf(const Target& target) {
  const auto user = FindEtcdUser(target);
  return user ? user->uid : 0;
}

}  // namespace rescue::datadir
