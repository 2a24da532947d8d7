#include "rescue/unlock/disk/find.h"

#include <fcntl.h>

#include <filesystem>
#include <ranges>

#include "rescue/common/base/side_by_side.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/unlock/disk/devices.h"
#include "rescue/unlock/disk/images.h"
#include "rescue/unlock/disk/refusals.h"
#include "rescue/unlock/disk/tree.h"

namespace rescue::disk {

namespace fs = std::filesystem;
namespace {

// Of a disk that is part of a RAID the kernel shows partitions that are the array's.
bool IsRaidMember(const FoundDisk& disk) { return disk.content.ends_with("_raid_member"); }

// The kernel shows no more partitions of a disk, whatever its table says (Linux, block/partitions,
// DISK_MAX_PARTS); then the table is read by us, as that of an image file.
constexpr std::size_t kMostShown = 255;

Result<FoundDisk> ExaminePath(const std::string& path, const SystemPaths& system) {
  ASSIGN_OR_RETURN(const DiskState state, LookAtDisk(path, system));
  FoundDisk disk;
  disk.path = path;
  disk.size = state.size;
  disk.read_only = state.read_only;
  disk.is_image_file = state.is_image_file;
  const UniqueFd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return FailErrno("open", path, errno);
  if (const auto entry = EntryOf(fd.get())) NameBy(*entry, disk);
  Judge(LookInside(fd.get(), path), state.in_use, disk);
  return disk;
}

// `device` may be null: it is an image file.
Result<FoundDisk> Examine(const std::string& path, const Device* device, const Devices& devices,
                          const SystemPaths& system) {
  ASSIGN_OR_RETURN(FoundDisk disk, ExaminePath(path, system));
  const std::string& image = device == nullptr ? path : devices.Under(*device).back()->file;
  if (!image.empty()) RefuseOlderImage(image, disk);
  if (device == nullptr) return disk;
  DriveNames drive = NamesOfDrive(devices, *device, system);
  disk.model = std::move(drive.model);
  disk.slot = std::move(drive.slot);
  if (!drive.names.empty()) disk.serial = drive.names.front();
  disk.names = std::move(drive.names);
  return disk;
}

// One that was named: an image file may have a loop device already, and a partition's disk may be
// part of a RAID, to which it belongs then.
Result<FoundDisk> ExamineNamed(const std::string& path, const SystemPaths& system) {
  const Devices devices(system);
  const Device* device = devices.At(path);
  if (device == nullptr) device = devices.Showing(path);
  ASSIGN_OR_RETURN(FoundDisk disk,
                   Examine(device == nullptr || device->file.empty() ? path : device->path, device,
                           devices, system));
  const Device* const whole =
      device == nullptr || device->below.size() != 1 ? nullptr : devices.Named(device->below[0]);
  if (whole == nullptr || !compat::Contains(whole->partitions, device->name)) return disk;
  const auto examined = ExaminePath(whole->path, system);
  if (!examined || !IsRaidMember(*examined)) return disk;
  Refuse(disk, examined->content,
         fmt::format("this partition belongs to a RAID array that includes {}", whole->path));
  disk.is_candidate = false;
  return disk;
}

std::string ListOf(const std::vector<FoundDisk>& disks) {
  constexpr std::size_t kMost = 16;
  std::string list = fmt::format(
      "{}", fmt::join(disks | std::views::take(kMost) | std::views::transform(Describe), "; "));
  if (disks.size() > kMost) list += fmt::format("; and {} more", disks.size() - kMost);
  return list;
}

// Names of devices say nothing to whoever has to choose: first comes what is on them.
std::unexpected<Error> Several(const std::vector<FoundDisk>& disks) {
  const auto what = std::views::transform(
      disks, [](const FoundDisk& disk) { return fmt::format("{}, on {}", disk.why, disk.path); });
  Prose options;
  for (const FoundDisk& disk : disks) {
    options += Offer("{}<--disk> {}", options.empty() ? "" : ", or ", ShellWord(disk.path));
  }
  return Fail(
      ErrorKind::kNoStateDisk, "several-state-disks",
      fmt::format("cannot choose a disk: there are {}: {}",
                  Plural(disks.size(), "# candidate", "# candidates"), fmt::join(what, "; ")),
      Offer("[specify which disk to use: {}]", options));
}

// "sda2" before "sda10", and a volume behind the disk that it lies on.
void SortByPath(std::vector<FoundDisk>& disks) {
  std::ranges::sort(disks, [](const FoundDisk& a, const FoundDisk& b) {
    return ::strverscmp(a.path.c_str(), b.path.c_str()) < 0;
  });
}

// Of an active volume: "ubuntu--vg-ubuntu--lv" for "ubuntu-vg/ubuntu-lv".
std::string MappingName(std::string_view volume) {
  std::string name;
  for (const char letter : volume) {
    if (letter == '-') name += '-';
    name += letter == '/' ? '-' : letter;
  }
  return name;
}

// On a machine with lvm2 a group becomes active as soon as its disk is there. Then its volumes are
// devices, of whatever kind they are, and only these can be opened.
void UseActiveVolumes(const Devices& devices, const SystemPaths& system,
                      std::vector<FoundDisk>& volumes) {
  std::erase_if(volumes, [&](FoundDisk& disk) {
    // A snapshot is of use to whoever names its device.
    const bool is_left = disk.content == "LVM2_doubled" || disk.content == "LVM2_snapshot";
    if (disk.uuids.size() != 2 || disk.below.empty() || is_left) return false;
    const Device* const active = devices.VolumeOf(disk.uuids[1], disk.uuids[0]);
    const Device* const below = active == nullptr ? nullptr : devices.At(disk.below.front().path);
    // It may be active on a copy of this disk.
    if (below == nullptr || !devices.LiesOn(*active, *below)) return false;
    if (active->is_covered) return true;
    auto examined = ExaminePath(active->path, system);
    if (!examined) return false;
    examined->uuids = std::move(disk.uuids);
    examined->serial = std::move(disk.serial);
    examined->slot = std::move(disk.slot);
    disk = *std::move(examined);
    return false;
  });
}

// All that the kernel shows and nothing covers, without what only we find on it.
std::vector<FoundDisk> ExamineAll(const Devices& devices, const SystemPaths& system) {
  std::set<std::string> hidden;
  for (const Device& device : devices.all()) {
    if (device.is_covered || device.partitions.size() >= kMostShown)
      hidden.insert(device.partitions.begin(), device.partitions.end());
  }
  std::vector<const Device*> shown;
  for (const Device& device : devices.all()) {
    const bool counts = IsDisk(device) && !device.is_covered && !hidden.contains(device.name);
    if (counts) shown.push_back(&device);
  }
  std::vector<Result<FoundDisk>> examined(shown.size());
  SideBySide(shown.size(), [&](std::size_t i) {
    examined[i] = Examine(shown[i]->path, shown[i], devices, system);
  });
  std::set<std::string> of_arrays;
  std::vector<FoundDisk> found;
  for (std::size_t i = 0; i < shown.size(); ++i) {
    auto& disk = examined[i];
    // An empty drive, or a device that vanished meanwhile.
    if (!disk || disk->size == 0) continue;
    // A CD matters only as a place for backups.
    if (IsOpticalDrive(*shown[i]) && disk->content != "iso9660") continue;
    // Programs of this machine that are packed so (snaps).
    if (!shown[i]->file.empty() && disk->in_use && disk->read_only) continue;
    const auto& partitions = shown[i]->partitions;
    const bool are_shown = !partitions.empty() && partitions.size() < kMostShown;
    if (IsRaidMember(*disk)) {
      for (const auto& name : partitions) of_arrays.insert(devices.Named(name)->path);
    } else if (are_shown && disk->inside.kind != ContentKind::kLuks2) {
      // A disk with partitions is its partitions; a LUKS2 header before them is somebody's doing,
      // and hiding it would help them.
      continue;
    }
    found.push_back(*std::move(disk));
  }
  std::erase_if(found, [&](const FoundDisk& disk) { return of_arrays.contains(disk.path); });
  return found;
}

bool IsOn(const FoundDisk& disk, const Device& device, const Devices& devices) {
  const Device* const own = disk.below.empty() ? devices.At(disk.path) : nullptr;
  return (own != nullptr && devices.LiesOn(*own, device)) ||
         std::ranges::any_of(disk.below,
                             [&](const FoundDisk& below) { return IsOn(below, device, devices); });
}

void AddDrives(const FoundDisk& disk, const Devices& devices, std::set<std::string>& paths) {
  for (const FoundDisk& below : disk.below) AddDrives(below, devices, paths);
  const Device* const device = disk.below.empty() ? devices.At(disk.path) : nullptr;
  if (device == nullptr && disk.below.empty()) paths.insert(disk.path);
  if (device == nullptr) return;
  for (const Device* one : devices.Under(*device)) {
    if (one->below.empty()) paths.insert(one->path);
  }
}

// What lies on a disk has the disk's path, a colon, and a name of its own.
Result<std::optional<FoundDisk>> FindOnDisk(const std::string& path, const SystemPaths& system) {
  for (std::size_t colon = path.rfind(':'); colon != std::string::npos && colon > 0;
       colon = path.rfind(':', colon - 1)) {
    const std::string below = path.substr(0, colon);
    if (!fs::exists(below)) continue;
    ASSIGN_OR_RETURN(const FoundDisk disk, ExaminePath(below, system));
    ASSIGN_OR_RETURN(auto found, FindVolumesOn({disk}, system));
    const auto wanted = std::ranges::find(found, path, &FoundDisk::path);
    if (wanted != found.end()) return std::move(*wanted);
    break;
  }
  return std::nullopt;
}

}  // namespace

Result<std::vector<FoundDisk>> FindDisks(const SystemPaths& system) {
  if (!fs::exists(system.class_block)) return FailErrno("list", system.class_block, ENOENT);
  const Devices devices(system);
  std::vector<FoundDisk> found = ExamineAll(devices, system);
  AddVolumes(found, {}, [&](auto& volumes) { UseActiveVolumes(devices, system, volumes); });
  SortByPath(found);
  return found;
}

bool HoldsVolumes(const FoundDisk& disk) {
  return disk.inside.kind == ContentKind::kPartitioned || disk.content == "LVM2_member" ||
         IsRaidMember(disk);
}

Result<std::vector<FoundDisk>> FindVolumesOn(const std::vector<FoundDisk>& disks,
                                             const SystemPaths& system) {
  const Devices devices(system);
  std::vector<FoundDisk> own;
  std::vector<const Device*> named;
  bool is_open = false;  // by others, who show what is on it
  for (const FoundDisk& disk : disks) {
    const Device* const device = disk.below.empty() ? devices.At(disk.path) : nullptr;
    if (device != nullptr) named.push_back(device);
    const bool has_table = device != nullptr && disk.inside.kind == ContentKind::kPartitioned &&
                           !device->is_covered && device->partitions.size() < kMostShown;
    auto partitions = has_table ? device->partitions : std::vector<std::string>();
    for (const auto& name : partitions) {
      const Device& partition = *devices.Named(name);
      if (partition.is_covered) {
        is_open = true;
      } else {
        ASSIGN_OR_RETURN(own.emplace_back(), ExaminePath(partition.path, system));
      }
    }
    if (device != nullptr && device->is_covered) {
      is_open = true;
    } else if (partitions.empty()) {
      own.push_back(disk);
    }
  }
  // Of a disk and its copy, the one that was named.
  const std::string only = disks.size() == 1 ? disks.front().path : "";
  const auto use_active = [&](auto& volumes) { UseActiveVolumes(devices, system, volumes); };
  std::vector<FoundDisk> found = own;
  AddVolumes(found, only, use_active);
  const auto reaches_over = [](const FoundDisk& one) {
    return one.content == "LVM2_incomplete" || one.content == "raid_half";
  };
  if (is_open || std::ranges::any_of(found, reaches_over)) {
    found = own;
    for (FoundDisk& other : ExamineAll(devices, system)) {
      if (!compat::Contains(own, other.path, &FoundDisk::path)) found.push_back(std::move(other));
    }
    AddVolumes(found, only, use_active);
    std::erase_if(found, [&](const FoundDisk& one) {
      const auto is_part = [&](const FoundDisk& part) { return LiesOn(one, part.path); };
      const auto is_on = [&](const Device* device) { return IsOn(one, *device, devices); };
      return std::ranges::none_of(own, is_part) && std::ranges::none_of(named, is_on);
    });
  }
  SortByPath(found);
  return found;
}

Result<std::vector<FoundDisk>> FindBeside(const FoundDisk& disk, const SystemPaths& system) {
  std::set<std::string> paths;
  AddDrives(disk, Devices(system), paths);
  if (paths == std::set{disk.path}) return std::vector{disk};
  std::vector<FoundDisk> drives;
  for (const std::string& path : paths) {
    ASSIGN_OR_RETURN(drives.emplace_back(), ExaminePath(path, system));
  }
  return FindVolumesOn(drives, system);
}

std::optional<Error> RefuseSuspended(std::span<const FoundDisk> disks) {
  const auto memory = std::ranges::find(disks, "swsuspend", &FoundDisk::content);
  if (memory == disks.end() || memory->in_use) return std::nullopt;
  Error error = ErrorFor(
      "suspended", fmt::format("the disk's machine is hibernated (memory image in {}): resuming "
                               "that machine will corrupt anything that is written to the disk now",
                               memory->path));
  const Content& swap = memory->inside;
  if (!swap.uuid.empty()) FillIn(error.hint, " DEVICE", fmt::format(" -U {} DEVICE", swap.uuid));
  if (!swap.label.empty()) {
    FillIn(error.hint, " DEVICE", fmt::format(" -L {} DEVICE", ShellWord(swap.label)));
  }
  NameVolume(memory->path, error.hint);
  return error;
}

Result<FoundDisk> ExamineDisk(const std::string& selector, const SystemPaths& system) {
  constexpr std::string_view kTags[] = {"UUID=", "LABEL=", "PARTUUID=", "PARTLABEL=", "SERIAL="};
  const bool tagged =
      std::ranges::any_of(kTags, [&](auto tag) { return selector.starts_with(tag); });
  if (!tagged && fs::exists(selector)) return ExamineNamed(selector, system);
  if (!tagged) {
    ASSIGN_OR_RETURN(auto found, FindOnDisk(selector, system));
    if (found) return *std::move(found);
  }
  ASSIGN_OR_RETURN(auto matching, FindDisks(system));
  std::erase_if(matching, [&](const FoundDisk& disk) { return !IsCalled(disk, selector); });
  // This machine may have a group of the same name.
  if (!std::ranges::all_of(matching, &FoundDisk::in_use)) {
    std::erase_if(matching, [](const FoundDisk& disk) { return disk.in_use; });
  }
  if (matching.empty() && selector.contains('/')) return ExaminePath(selector, system);
  if (matching.size() == 1) return matching.front();
  if (matching.size() > 1) return Several(matching);
  return Fail(
      ErrorKind::kNoStateDisk, "no-such-disk",
      fmt::format("cannot find disk {}: no device or disk has that name", Printable(selector)),
      "run `etcd-rescue disks` to list the attached disks");
}

bool IsCalled(const FoundDisk& disk, const std::string& selector) {
  const auto after = [&](std::string_view tag) {
    return selector.starts_with(tag) ? selector.substr(tag.size()) : std::string();
  };
  if (const auto label = after("LABEL="); !label.empty()) return disk.inside.label == label;
  if (const auto name = after("PARTLABEL="); !name.empty()) return disk.partition == name;
  if (const auto serial = after("SERIAL="); !serial.empty()) {
    return compat::Contains(disk.names, serial);
  }
  // "ubuntu-vg/ubuntu-lv", also as the node's own device has it.
  if (selector.contains('/')) {
    const std::string volume = selector.starts_with("/dev/") ? after("/dev/") : selector;
    const std::string own = disk.path.substr(disk.path.rfind(':') + 1);
    return own == volume || disk.path.ends_with("/mapper/" + MappingName(volume)) ||
           "mapper/" + MappingName(own) == volume;
  }
  const std::string uuid = UuidDigits(selector);
  const std::string& own = selector.starts_with("PARTUUID=") && !disk.uuids.empty()
                               ? disk.uuids.front()
                               : disk.inside.uuid;
  return !uuid.empty() && UuidDigits(own) == uuid;
}

bool HasUuid(const FoundDisk& disk, std::string_view uuid) {
  const std::string wanted = UuidDigits(uuid);
  const auto is_it = [&](const std::string& one) { return UuidDigits(one) == wanted; };
  return !wanted.empty() && (is_it(disk.inside.uuid) || std::ranges::any_of(disk.uuids, is_it) ||
                             std::ranges::any_of(disk.below, [&](const FoundDisk& below) {
                               return HasUuid(below, uuid);
                             }));
}

std::vector<FoundDisk> LikelyDisks(const std::vector<FoundDisk>& disks) {
  const auto rank = [](const FoundDisk& disk) {
    if (disk.has_state_token) return 0;
    if (disk.inside.kind == ContentKind::kFileSystem) return 1;
    // Talos encrypts its configuration (STATE), too, and may give etcd a volume of its own.
    return disk.partition == "ETCD" ? 2 : disk.partition == "STATE" ? 4 : 3;
  };
  std::vector<FoundDisk> candidates;
  for (const FoundDisk& disk : disks) {
    if (!disk.is_candidate) continue;
    if (!candidates.empty() && rank(disk) > rank(candidates.front())) continue;
    if (!candidates.empty() && rank(disk) < rank(candidates.front())) candidates.clear();
    candidates.push_back(disk);
  }
  return candidates;
}

Result<FoundDisk> ChooseDisk(const std::vector<FoundDisk>& disks) {
  const std::vector<FoundDisk> candidates = LikelyDisks(disks);
  if (candidates.size() == 1) return candidates.front();
  if (candidates.size() > 1) return Several(candidates);
  return Fail(ErrorKind::kNoStateDisk, "no-state-disk",
              disks.empty() ? "cannot find etcd's disk: no disks are attached"
                            : "cannot find etcd's disk among the attached disks: " + ListOf(disks),
              Offer("attach the broken node's disk[, or specify it with <--disk> DEVICE]"));
}

std::string Identify(const FoundDisk& disk) {
  std::string text = fmt::format("{}  {}", disk.path, FormatSize(disk.size));
  if (!disk.inside.word.empty()) text += "  " + disk.inside.word;
  if (!disk.inside.uuid.empty()) text += " " + disk.inside.uuid;
  return text;
}

std::string Describe(const FoundDisk& disk) { return Identify(disk) + ": " + disk.why; }

DiskArrivals::Records DiskArrivals::Read() const {
  Records records;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(udev_data_, error)) {
    const std::string name = entry.path().filename();
    if (name.starts_with('b')) records[name] = entry.last_write_time(error);
  }
  return records;
}

bool DiskArrivals::WaitUntil(std::chrono::steady_clock::time_point deadline) {
  // Without udev there is nothing to wait for.
  return fs::exists(udev_data_) && Await(deadline, [this] {
           Records now = Read();
           return std::exchange(seen_, now) != now;
         });
}

}  // namespace rescue::disk
