// The kernel's block devices, and which of them were made from others: partitions, mappings, arrays,
// loop devices over image files. What others have opened is read through what they made of it.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/block_device.h"

namespace rescue::disk {

struct Device {
  std::string name;                     // the kernel's: "sda2", "dm-0"
  std::string path;                     // "/dev/sda2", "/dev/mapper/etcd"
  std::string mapping;                  // device-mapper's UUID: "LVM-...", "CRYPT-LUKS1-..."
  std::string file;                     // that a loop device shows
  bool is_part_of_file = false;         // it does not begin where that does
  std::vector<std::string> partitions;  // that the kernel shows
  bool is_empty = false;
  std::vector<std::string> below;  // what it was made from; of a partition, its disk
  // Something that is no volume of LVM was made from it, and shows all that is on it.
  bool is_covered = false;
};

// Names of our own mappings begin so, and have the number of their process.
inline constexpr std::string_view kOwnMapping = "etcd-rescue-";

class Devices {
 public:
  // Reads /sys/class/block once.
  explicit Devices(const SystemPaths& system);

  const std::vector<Device>& all() const { return all_; }
  // Null: it is none.
  const Device* Named(const std::string& name) const;
  const Device* At(const std::string& path) const;
  // The loop device over a whole image file; null: there is none.
  const Device* Showing(const std::string& image) const;
  // The active volume of LVM with these UUIDs.
  const Device* VolumeOf(std::string group, std::string volume) const;
  // The device itself, and all that it was made from; the last one is a drive.
  std::vector<const Device*> Under(const Device& device) const;
  bool LiesOn(const Device& device, const Device& other) const;

 private:
  std::vector<Device> all_;
  std::map<std::string, std::size_t> numbers_;  // by name
};

// Whether it may be a disk that somebody attached, or something that was made from one.
bool IsDisk(const Device& device);
bool IsOpticalDrive(const Device& device);

// The name under which a disk is attached in Google Cloud, from the JSON in the vendor-specific
// part of NVMe's Identify Namespace data. Empty if there is none.
std::string GoogleDeviceName(ByteView identify_namespace);

// Reads what identifies the drive: model, slot, serial number, WWID.
struct DriveNames {
  std::string model;
  std::string slot;  // as FoundDisk::slot
  std::vector<std::string> names;
};
DriveNames NamesOfDrive(const Devices& devices, const Device& device, const SystemPaths& system);

}  // namespace rescue::disk
