#include "rescue/unlock/disk/btrfs_mounts.h"

#include "rescue/common/base/holders.h"
#include "rescue/common/base/mount_table.h"

namespace rescue::disk {
namespace {

namespace fs = std::filesystem;

// Returns the kernel names of all devices in the mounted file system that uses `name`. The kernel
// lists them in /sys/fs/btrfs/UUID/devices.
std::set<std::string> DevicesInSameFileSystem(const std::string& name, const SystemPaths& system) {
  const fs::path sys = fs::path(system.class_block).parent_path().parent_path();
  for (const auto& file_system : host::EntriesOf(sys / "fs/btrfs")) {
    std::set<std::string> names;
    for (const auto& device : host::EntriesOf(file_system.path() / "devices")) {
      names.insert(device.path().filename());
    }
    if (names.contains(name)) return names;
  }
  return {};
}

// Returns whether the mount source ("/dev/sda2", "/dev/mapper/root") is one of these devices.
bool IsOneOf(const fs::path& source, const std::set<std::string>& names,
             const SystemPaths& system) {
  std::error_code error;
  if (names.contains(fs::weakly_canonical(source, error).filename())) return true;
  // Without udev, the entries of /dev/mapper are device nodes instead of links.
  return std::ranges::any_of(names, [&](const std::string& name) {
    return source ==
           "/dev/mapper/" + host::FirstLine(fs::path(system.class_block) / name / "dm/name");
  });
}

}  // namespace

std::optional<std::string> FindBtrfsMount(const std::string& name, const SystemPaths& system) {
  const std::set<std::string> names = DevicesInSameFileSystem(name, system);
  if (names.empty()) return std::nullopt;
  for (const MountEntry& mount : MountsIn(system.mountinfo)) {
    if (mount.source.starts_with("/dev/") && IsOneOf(mount.source, names, system))
      return mount.target;
  }
  return std::nullopt;
}

}  // namespace rescue::disk
