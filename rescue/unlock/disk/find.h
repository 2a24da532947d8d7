// Which block device is the state disk: looked up by content, never by size or position.
//
// Everything here opens devices read-only and writes nothing. Devices that the running system uses
// (mounted, swap, held by another mapping) are listed but are no candidates.
#pragma once

#include <filesystem>
#include <stop_token>

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/block_device.h"
#include "rescue/unlock/disk/content.h"
#include "rescue/unlock/disk/partitions.h"

namespace rescue::disk {

struct FoundDisk {
  // "/dev/vdb", the image file's path, "disk.img:3" for a partition that the kernel does not show,
  // or "/dev/vda3:ubuntu-vg/ubuntu-lv" for a volume.
  std::string path;
  std::uint64_t size = 0;  // bytes
  std::string model;       // as the drive says, may be empty
  std::string serial;
  std::string slot;                // where it is attached, such as "LUN 2"; may be empty
  std::vector<std::string> names;  // the serial and whatever else identifies the drive (WWID)
  bool read_only = false;          // the device, or the image file, cannot be written
  bool is_image_file = false;      // a regular file, opened through a loop device
  std::string content;    // "LUKS2", "LUKS1", else libblkid's word: "ext4", "LVM2_member"; ""
  std::string luks_uuid;  // as in the header; "" without a LUKS2 header
  std::string partition;  // its name in the partition table: "EPHEMERAL"; may be empty
  // Beside that of its content: of the partition and its table, of the volume and its group.
  std::vector<std::string> uuids;
  Content inside;       // all that was found
  bool in_use = false;  // by this machine
  bool is_candidate = false;
  // Its node had an etcd here, but member/ is gone. It is no candidate, but can take a backup.
  bool is_emptied = false;
  bool has_state_token = false;   // a token of type constellation-state-disk, whatever it says
  bool has_never_joined = false;  // That token says that the disk still has its first, random key.
  std::string why;                // one line: why it is or is not a candidate
  // Why nothing may be written to it as it is, though it can be read, and what changes that.
  std::optional<Error> unwritable;
  // What keeps every machine from starting with it, though all on it can be read and written.
  std::string damage;
  // One line for each etcd that was seen on it: whose it is, where, when it was last written.
  std::vector<std::string> etcds;
  // What it lies on, when it has no device or file of its own. Without stretches: it is what the
  // LUKS2 disk below opens to.
  std::vector<FoundDisk> below;
  std::vector<Stretch> stretches;

  bool operator==(const FoundDisk&) const = default;
};

// All disks and partitions of /sys/class/block, and the volumes of LVM on them, sorted by path.
// What somebody has opened (LUKS, multipath, a loop device over an image) is there once, as what it
// opened to. Without RAM, zram and floppy devices, and CDs other than iso9660. Tests give folders
// of their own.
Result<std::vector<FoundDisk>> FindDisks(const SystemPaths& system = {});

// One disk, named by the operator: a path as above, "ubuntu-vg/ubuntu-lv" (also with /dev/ before
// it), "UUID=<uuid>" or the bare UUID (of the LUKS header or the file system), "LABEL=<label>",
// "PARTUUID=" and "PARTLABEL=" as in fstab,
// "SERIAL=<serial or WWID of the drive>". Whatever it holds is reported, not refused. Errors:
// kNoStateDisk "no-such-disk", "several-state-disks" (two disks carry this name).
Result<FoundDisk> ExamineDisk(const std::string& selector, const SystemPaths& system = {});

// True for what holds volumes, and is nothing to be opened by itself: partitions, LVM, a RAID.
bool HoldsVolumes(const FoundDisk& disk);
// What can be opened on these disks: their partitions and the volumes on them, or themselves.
// Volumes that reach over to other attached disks are among them.
Result<std::vector<FoundDisk>> FindVolumesOn(const std::vector<FoundDisk>& disks,
                                             const SystemPaths& system = {});

// The partitions and volumes of the same drives, itself among them.
Result<std::vector<FoundDisk>> FindBeside(const FoundDisk& disk, const SystemPaths& system = {});
// Why nothing may be written to a machine's file systems when one of these is its memory: it was
// suspended to disk. Nothing: it was not.
std::optional<Error> RefuseSuspended(std::span<const FoundDisk> disks);

// True when this names it, as ExamineDisk takes names other than paths of this machine.
bool IsCalled(const FoundDisk& disk, const std::string& selector);

// True when it is at this path, or lies on what is.
bool LiesOn(const FoundDisk& disk, std::string_view path);
// True for the UUID of its file system, LUKS2 header, partition or volume, or of anything that it
// lies on, however it is written.
bool HasUuid(const FoundDisk& disk, std::string_view uuid);

// The likely ones. Disks with Constellation's token go first, then what holds an etcd for all to
// see, then LUKS2 disks without the token.
std::vector<FoundDisk> LikelyDisks(const std::vector<FoundDisk>& disks);
// The only one of these. Errors: kNoStateDisk "no-state-disk" or "several-state-disks", with the
// list in the message.
Result<FoundDisk> ChooseDisk(const std::vector<FoundDisk>& disks);

// "/dev/vdb  30 GiB  LUKS2 1234-...: state disk with Constellation's token": for lists.
std::string Describe(const FoundDisk& disk);
// The same up to the colon.
std::string Identify(const FoundDisk& disk);

// Disks that come late: clouds attach them while the machine starts, controllers take their time.

// Sees every disk that udev has finished with since this was made: udevd keeps one file for each
// device, "b<major>:<minor>" for block devices, and renames it into place when its rules have run
// (systemd, src/libsystemd/sd-device/device-private.c, device_update_db). Files instead of
// netlink, because the service that looks for disks has no sockets.
class DiskArrivals {
 public:
  // On a machine without udev nothing ever arrives.
  explicit DiskArrivals(std::string udev_data = "/run/udev/data")
      : udev_data_(std::move(udev_data)), seen_(Read()) {}

  // True once a disk has arrived or changed since the last call; false at the deadline.
  bool WaitUntil(std::chrono::steady_clock::time_point deadline);

 private:
  using Records = std::map<std::string, std::filesystem::file_time_type>;
  Records Read() const;

  std::string udev_data_;
  Records seen_;
};

}  // namespace rescue::disk
