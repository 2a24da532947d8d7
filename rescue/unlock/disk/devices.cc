#include "rescue/unlock/disk/devices.h"

#include <fcntl.h>
#include <linux/nvme_ioctl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <cctype>
#include <filesystem>
#include <fstream>

#include "rescue/common/base/file.h"
#include "rescue/common/base/holders.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::disk {

namespace fs = std::filesystem;
namespace {

// What Linux calls a volume of LVM; its group's text says which of them hold data, and are no parts
// of others.
constexpr std::string_view kOfLvm = "LVM-";

// Drives pad their names, on either side.
std::string DriveText(std::string_view text) {
  // What QEMU's drives say that were given no serial number.
  return Trimmed(text) == "(null)" ? "" : Printable(Trimmed(text), 64);
}

std::string Attribute(const fs::path& path) { return DriveText(host::FirstLine(path)); }

std::vector<std::string> NamesIn(const fs::path& folder) {
  std::vector<std::string> names;
  for (const auto& entry : host::EntriesOf(folder)) names.push_back(entry.path().filename());
  return names;
}

// A partition from the first sector on is its disk once more. Some kernels see one on each 256th
// LUKS disk: an old format has no magic number, only a checksum of one byte (Linux,
// block/partitions/acorn.c, PowerTec). Of an extended partition the kernel shows the first two
// sectors, which hold a table (msdos.c); what lies in it has partitions of its own.
bool IsNoPlace(const fs::path& device) {
  const std::string size = Attribute(device / "size");
  return Attribute(device / "start") == "0" ||
         (!Attribute(device / "partition").empty() && (size == "1" || size == "2"));
}

Device Read(const fs::path& entry, const SystemPaths& system) {
  Device device;
  device.name = entry.filename();
  const std::string mapping = host::FirstLine(entry / "dm/name");
  // sysfs writes ! for the / of a node in a folder (cciss!c0d0).
  std::string node = mapping.empty() ? device.name : "mapper/" + mapping;
  std::ranges::replace(node, '!', '/');
  device.path = system.dev + "/" + node;
  device.mapping = host::FirstLine(entry / "dm/uuid");
  device.file = host::FirstLine(entry / "loop/backing_file");
  device.is_part_of_file = host::FirstLine(entry / "loop/offset").find_first_not_of('0') == 0;
  device.below = NamesIn(entry / "slaves");
  device.is_empty = Attribute(entry / "size") == "0";
  for (const std::string& name : NamesIn(entry)) {
    std::error_code error;
    const bool is_partition =
        name.starts_with(device.name) && fs::exists(entry / name / "partition", error);
    if (is_partition && !IsNoPlace(entry / name)) device.partitions.push_back(name);
  }
  return device;
}

// SCSI's "unit serial number" page: 4 bytes of head, the last two of them the length
// (SPC-4, 7.8.14).
std::string SerialPage(const fs::path& path) {
  std::ifstream file(path, std::ios::binary);
  std::array<char, 4> head{};
  if (!file.read(head.data(), head.size())) return {};
  const std::size_t size = std::min<std::size_t>(static_cast<unsigned char>(head[3]), 64);
  std::string text(size, ' ');
  file.read(text.data(), static_cast<std::streamsize>(size));
  text.resize(static_cast<std::size_t>(file.gcount()));
  return DriveText(text);
}

// The NVMe controllers of Azure's and Google's network disks.
constexpr std::string_view kAzureNvmeModel = "MSFT NVMe Accelerator v1.0";
constexpr std::string_view kGoogleNvmeModel = "nvme_card-pd";

// Azure has the OS disk in namespace 1, and the data disk with LUN n in namespace n + 2.
std::string SlotOfNamespace(const std::string& number, std::string_view model) {
  const unsigned long id = std::strtoul(number.c_str(), nullptr, 10);
  if (model == kAzureNvmeModel && id >= 2) return fmt::format("LUN {}", id - 2);
  return id == 1 ? "" : "namespace " + number;
}

// NVMe's Identify Namespace data, which sysfs does not show. Empty if the command fails.
Bytes IdentifyNamespace(const std::string& path) {
  constexpr std::uint8_t kIdentifyOpcode = 0x06;
  const UniqueFd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const int id = fd ? ::ioctl(fd.get(), NVME_IOCTL_ID) : -1;
  if (id <= 0) return {};
  Bytes data(4 * kKiB);
  nvme_admin_cmd command{};
  command.opcode = kIdentifyOpcode;
  command.nsid = static_cast<std::uint32_t>(id);
  command.addr = reinterpret_cast<std::uintptr_t>(data.data());
  command.data_len = static_cast<std::uint32_t>(data.size());
  return ::ioctl(fd.get(), NVME_IOCTL_ADMIN_CMD, &command) == 0 ? data : Bytes();
}

// Azure tells disks apart by their LUN. The namespaces of an NVMe controller share its serial number.
std::string SlotOf(const fs::path& drive) {
  const std::string nvme_namespace = Attribute(drive / "nsid");
  if (!nvme_namespace.empty()) {
    return SlotOfNamespace(nvme_namespace, Attribute(drive / "device/model"));
  }
  // A SCSI device is named HOST:CHANNEL:TARGET:LUN. A SATA drive appears as one, always with LUN 0.
  std::error_code error;
  const std::string address = fs::read_symlink(drive / "device", error).filename();
  const bool is_scsi = std::ranges::count(address, ':') == 3 &&
                       address.find_first_not_of("0123456789:") == std::string::npos;
  if (!is_scsi || Attribute(drive / "device/vendor") == "ATA") return {};
  const std::size_t lun = address.rfind(':');
  const std::size_t target = address.rfind(':', lun - 1) + 1;
  const std::string target_number = address.substr(target, lun - target);
  return fmt::format("LUN {}{}", address.substr(lun + 1),
                     target_number == "0" ? "" : " of target " + target_number);
}

}  // namespace

Devices::Devices(const SystemPaths& system) {
  for (const auto& entry : host::EntriesOf(system.class_block)) {
    if (!IsNoPlace(entry.path())) all_.push_back(Read(entry.path(), system));
  }
  std::ranges::sort(all_, {}, &Device::name);
  for (std::size_t i = 0; i < all_.size(); ++i) numbers_.emplace(all_[i].name, i);
  // A disk in a SAN is there once for each path to it; until multipath shows it as one, its first
  // device stands for all. Other names than these are not unique: some belong to whole series.
  std::map<std::string, Device*> drives;
  for (Device& device : all_) {
    const fs::path sys = fs::path(system.class_block) / device.name;
    const std::string name = Attribute(sys / "device/wwid");
    if (!name.starts_with("naa.")) continue;
    const auto [first, is_new] = drives.emplace(name + " " + Attribute(sys / "size"), &device);
    if (!is_new) first->second->below.push_back(device.name);
  }
  for (const Device& device : all_) {
    // An array that lacks disks holds those that are there, and shows nothing.
    const bool covers = !device.mapping.starts_with(kOfLvm) && !device.is_empty &&
                        !LastName(device.path).starts_with(kOwnMapping);
    for (const std::string& name : covers ? device.below : std::vector<std::string>()) {
      const auto found = numbers_.find(name);
      if (found != numbers_.end()) all_[found->second].is_covered = true;
    }
  }
  for (const Device& device : all_) {
    for (const std::string& name : device.partitions) {
      const auto found = numbers_.find(name);
      if (found != numbers_.end()) all_[found->second].below.push_back(device.name);
    }
  }
}

const Device* Devices::Named(const std::string& name) const {
  const auto found = numbers_.find(name);
  return found == numbers_.end() ? nullptr : &all_[found->second];
}

const Device* Devices::At(const std::string& path) const {
  const auto found = std::ranges::find(all_, path, &Device::path);
  if (found != all_.end()) return &*found;
  // /dev/disk/by-id/... and /dev/VG/LV lead to it.
  struct stat st{};
  if (::stat(path.c_str(), &st) != 0 || !S_ISBLK(st.st_mode)) return nullptr;
  return Named(host::SysFolderOf(st.st_rdev).filename());
}

const Device* Devices::Showing(const std::string& image) const {
  std::error_code error;
  const auto found = std::ranges::find_if(all_, [&](const Device& device) {
    return !device.file.empty() && !device.is_part_of_file &&
           fs::equivalent(device.file, image, error);
  });
  return found == all_.end() ? nullptr : &*found;
}

const Device* Devices::VolumeOf(std::string group, std::string volume) const {
  std::erase(group, '-');
  std::erase(volume, '-');
  const auto found =
      std::ranges::find(all_, fmt::format("{}{}{}", kOfLvm, group, volume), &Device::mapping);
  return found == all_.end() ? nullptr : &*found;
}

std::vector<const Device*> Devices::Under(const Device& device) const {
  std::vector<const Device*> found = {&device};
  for (std::size_t i = 0; i < found.size(); ++i) {
    for (const std::string& name : found[i]->below) {
      const Device* const below = Named(name);
      if (below != nullptr && !compat::Contains(found, below)) found.push_back(below);
    }
  }
  return found;
}

bool Devices::LiesOn(const Device& device, const Device& other) const {
  return compat::Contains(Under(device), &other);
}

bool IsDisk(const Device& device) {
  // Of a loop device: not one without a file, and no view's store, which is in memory.
  constexpr std::array<std::string_view, 4> kNever = {"ram", "zram", "fd", "mtdblock"};
  const auto is = [&](std::string_view prefix) {
    return device.name.starts_with(prefix) && device.name.size() > prefix.size() &&
           std::isdigit(static_cast<unsigned char>(device.name[prefix.size()])) != 0;
  };
  if (std::ranges::any_of(kNever, is)) return false;
  const bool is_loop = is("loop") && device.below.empty();
  if (is_loop) return !device.file.empty() && !device.file.starts_with("/memfd:");
  const std::string name = LastName(device.path);
  return !is("dm-") || (name != device.name && !name.starts_with(kOwnMapping) &&
                        !device.mapping.starts_with(kOfLvm));
}

bool IsOpticalDrive(const Device& device) { return device.name.starts_with("sr"); }

std::string GoogleDeviceName(ByteView identify_namespace) {
  constexpr std::size_t kVendorDataAt = 384;
  if (identify_namespace.size() <= kVendorDataAt) return {};
  const std::string_view text = AsText(identify_namespace.subspan(kVendorDataAt));
  const auto json = nlohmann::json::parse(text.substr(0, text.find('\0')), nullptr, false);
  return DriveText(TextAt(json, "/device_name"));
}

// virtio: serial; NVMe: device/serial, wwid; SCSI (Hyper-V's and Xen's too): the page, device/wwid.
DriveNames NamesOfDrive(const Devices& devices, const Device& device, const SystemPaths& system) {
  DriveNames drive;
  const Device& whole = *devices.Under(device).back();
  const fs::path sys = fs::path(system.class_block) / whole.name;
  drive.model = Attribute(sys / "device/model");
  drive.slot = SlotOf(sys);
  // On SCSI, Google reports the same name as the serial number.
  const std::string google_name =
      drive.model == kGoogleNvmeModel ? GoogleDeviceName(IdentifyNamespace(whole.path)) : "";
  for (std::string name : {google_name, Attribute(sys / "serial"), Attribute(sys / "device/serial"),
                           SerialPage(sys / "device/vpd_pg80"), Attribute(sys / "wwid"),
                           Attribute(sys / "device/wwid")}) {
    if (!name.empty()) drive.names.push_back(std::move(name));
  }
  return drive;
}

}  // namespace rescue::disk
