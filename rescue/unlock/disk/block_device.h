// What the running system says about a disk: size, whether it can be written, who uses it.
#pragma once

#include <sys/types.h>

#include "rescue/common/base/base.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::disk {

// What the kernel, device-mapper and partition tables count in, whatever a disk's own sectors are.
inline constexpr std::uint64_t kSector = 512;

// Where the kernel shows itself; tests give their own folders.
struct SystemPaths {
  std::string class_block = "/sys/class/block";
  std::string dev = "/dev";
  std::string mountinfo = "/proc/self/mountinfo";
  std::string swaps = "/proc/swaps";
};

// Looks again and again whether it is so; false when it is not at the deadline.
bool Await(std::chrono::steady_clock::time_point deadline, const std::function<bool()>& is_so);

struct DiskState {
  bool is_image_file = false;
  std::uint64_t size = 0;  // bytes
  bool read_only = false;
  dev_t device = 0;    // the block device, or the file system that holds the image file
  ino_t inode = 0;     // of an image file
  std::string in_use;  // who uses it: "mounted on /boot", "held by dm-0 (vg-root)"; "" when nobody
  Prose way;           // how that ends: "umount /boot"
};

// Opens nothing for writing. Errors: kNoStateDisk "no-such-disk" (missing, or neither a block
// device nor a regular file), kOther "io".
Result<DiskState> LookAtDisk(const std::string& path, const SystemPaths& system = {});

// Opens a disk and makes sure that nobody else uses it. The descriptor holds a lock that keeps
// another run of this program away until it is closed. Errors: kRefused "disk-in-use",
// "disk-read-only".
Result<UniqueFd> OpenUnused(const std::string& path, bool writable);

// A loop device over an open file: image files as disks, and the store of a view.

class LoopDevice {
 public:
  // Binds a free loop device to the file behind `file`, which may be closed afterwards. Errors:
  // kRefused "no-loop-device".
  static Result<LoopDevice> Attach(int file, bool read_only, const std::string& name);

  const std::string& path() const { return path_; }
  dev_t device() const { return device_; }

  // Releases it and waits until the kernel has let go of the file.
  Status Detach();

 private:
  LoopDevice(UniqueFd fd, std::string path, dev_t device)
      : fd_(std::move(fd)), path_(std::move(path)), device_(device) {}

  UniqueFd fd_;  // open: the device stays bound
  std::string path_;
  dev_t device_ = 0;
};

}  // namespace rescue::disk
