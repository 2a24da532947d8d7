// The devices that a volume lies on, opened from the disks up and closed in the opposite order:
// disk <- view <- partition or volume of LVM <- LUKS2 <- volume of LVM, as FoundDisk::below says.
#pragma once

#include "rescue/common/base/unique_fd.h"
#include "rescue/unlock/disk/block_device.h"
#include "rescue/unlock/disk/crypt.h"
#include "rescue/unlock/disk/device_mapper.h"

namespace rescue::disk {

class Layers {
 public:
  // The names of all mappings begin with `name`. Only with `writable` the disks themselves are at
  // the bottom; otherwise a view of each.
  Layers(std::string name, bool writable) : name_(std::move(name)), writable_(writable) {}

  // Gives the device that shows this disk; what it lies on is opened first, and locked. Errors:
  // those of OpenVolume. What was opened before an error stays open.
  Result<std::string> Open(const FoundDisk& disk, const LuksKeys& keys);
  bool empty() const { return locks_.empty(); }

  // Bytes that all views keep in memory. Errors: kRefused "view-full".
  Result<std::uint64_t> Usage() const;

  // Whether all that was written is on every half of a RAID 1. Errors: kOther "flush-failed".
  Status CheckMirrors() const;
  // As much as can be closed; true when all is. `closed` gets the names, `first` the first failure.
  bool Close(std::vector<std::string>& closed, Status& first);
  // Lets others have the disks.
  void Unlock() { locks_.clear(); }
  // Asks the kernel whether anything is left. Errors: kOther "not-sealed".
  Status ProveClosed() const;
  // Who has one of the disks after that, such as the next run: "/dev/sdb: ..."; empty: nobody.
  std::string UsedBy() const;

 private:
  struct Opened {
    std::string name;
    // Nothing more: a mapping of ours.
    std::variant<std::monostate, LoopDevice, CheckedHeader> what;
  };
  struct Disk {
    std::string path;
    std::string device;  // that shows it
    bool is_image_file = false;
  };

  Result<std::string> OpenDisk(const FoundDisk& disk, const LuksKeys& keys);
  Result<std::string> OpenLuks(const FoundDisk& disk, const std::string& device,
                               const LuksKeys& keys);
  Result<bool> IsHeaderUnchanged(const FoundDisk& disk, const Header& header) const;
  Result<std::string> Map(const FoundDisk& disk, const std::vector<std::string>& devices);

  std::string name_;
  bool writable_ = false;
  std::vector<UniqueFd> locks_;  // on the disks, from the first check until they are closed
  std::vector<Disk> disks_;
  std::map<std::string, std::string> luks_;  // mappings, by the header's UUID
  std::vector<Opened> opened_;
  std::vector<std::string> views_;
  std::vector<LoopDevice> stores_;  // of the views
};

// SHA-256 of the disk's LUKS2 header area as it is on the disk, not in a cache.
Result<Sha256Digest> DigestOfHeader(const FoundDisk& disk, const Header& header);

}  // namespace rescue::disk
