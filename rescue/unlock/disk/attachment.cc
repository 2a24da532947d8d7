#include "rescue/unlock/disk/attachment.h"

#include <sys/stat.h>

#include "rescue/common/base/holders.h"

namespace rescue::disk {

// The kernel makes a new device node for each attachment, and counts the media of a device.
std::string IdentifyAttachment(const FoundDisk& disk) {
  std::string text = disk.inside.uuid;
  for (const FoundDisk& below : disk.below) text += " " + IdentifyAttachment(below);
  struct stat status{};
  if (!disk.below.empty() || ::stat(disk.path.c_str(), &status) != 0) return text;
  const std::string medium =
      disk.is_image_file
          ? fmt::format("{}.{}", status.st_ctim.tv_sec, status.st_ctim.tv_nsec)
          : host::FirstLine("/sys/dev/block/" + host::DeviceWord(status.st_rdev) + "/diskseq");
  return fmt::format("{} {} {}", text, status.st_ino, medium);
}

}  // namespace rescue::disk
