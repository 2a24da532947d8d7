#include "rescue/unlock/disk/leftovers.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cctype>
#include <charconv>

#include "rescue/common/base/file.h"
#include "rescue/common/base/holders.h"
#include "rescue/unlock/disk/device_mapper.h"
#include "rescue/unlock/disk/devices.h"
#include "rescue/unlock/disk/mounting.h"

namespace rescue::disk {
namespace {

bool IsLeft(std::string_view name) {
  const pid_t owner = OwnerOf(name);
  return owner != 0 && ::kill(owner, 0) != 0 && errno == ESRCH;
}

}  // namespace

std::string NewName(const std::string& uuid) {
  static std::atomic<unsigned> counter{0};
  std::string part = uuid.substr(0, 8);
  // A file system's UUID is whatever somebody wrote.
  std::erase_if(part, [](unsigned char c) { return std::isxdigit(c) == 0; });
  return fmt::format("{}{}-{}-{}", kOwnMapping, part, ::getpid(), ++counter);
}

pid_t OwnerOf(std::string_view name) {
  if (!name.starts_with(kOwnMapping)) return 0;
  name.remove_prefix(kOwnMapping.size());
  name.remove_prefix(std::min(name.find('-') + 1, name.size()));
  pid_t owner = 0;
  const auto parsed = std::from_chars(name.data(), name.data() + name.size(), owner);
  const bool is_whole =
      parsed.ec == std::errc() && parsed.ptr != name.data() + name.size() && *parsed.ptr == '-';
  return is_whole && owner > 0 ? owner : 0;
}

void CloseLeftovers() {
  if (kIsOneFile) return;
  for (const auto& entry : host::EntriesOf(kMountPoints)) {
    if (IsLeft(entry.path().filename().string())) (void)Unmount(entry.path());
  }
  // From the top down: a mapping that another one lies on cannot be removed.
  for (bool removed = true; std::exchange(removed, false);) {
    const Devices devices{SystemPaths()};
    for (const Device& device : devices.all()) {
      const std::string name = LastName(device.path);
      const bool is_used = std::ranges::any_of(devices.all(), [&](const Device& other) {
        return compat::Contains(other.below, device.name);
      });
      if (!is_used && IsLeft(name) && RemoveMapping(name)) removed = true;
    }
  }
}

}  // namespace rescue::disk
