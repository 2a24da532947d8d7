#include "rescue/unlock/disk/layers.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rescue/common/base/holders.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/unlock/disk/luks2.h"
#include "rescue/unlock/disk/table_check.h"
#include "rescue/unlock/disk/tree.h"

namespace rescue::disk {
namespace {

constexpr std::string_view kMirrorTarget = "mirror";

Result<dev_t> DeviceNumber(const std::string& path) {
  struct stat st{};
  if (::stat(path.c_str(), &st) != 0) return FailErrno("cannot access", path, errno);
  return st.st_rdev;
}

void ForgetCache(const FoundDisk& disk) {
  for (const FoundDisk& below : disk.below) ForgetCache(below);
  const UniqueFd fd(disk.below.empty() ? ::open(disk.path.c_str(), O_RDONLY | O_CLOEXEC) : -1);
  if (!fd) return;
  (void)::fsync(fd.get());
  (void)::ioctl(fd.get(), BLKFLSBUF, 0);  // does not apply to image files
}

Status CompareTables(const Header& header, const std::string& name, const std::string& device,
                     std::uint64_t size) {
  ASSIGN_OR_RETURN(const dev_t number, DeviceNumber(device));
  ASSIGN_OR_RETURN(const Mapping table, ReadTable(name));
  std::optional<Mapping> integrity;
  if (!header.segments.front().integrity.empty()) {
    ASSIGN_OR_RETURN(integrity, ReadTable(IntegrityName(name)));
  }
  return CheckTables(header, {number, size}, table, integrity);
}

// On a larger copy, dm-integrity records its new size when it is first opened, but only the next
// opening maps that size. We have to see the volume as the node will (boot_probe.h).
Result<bool> HasIntegrityGrown(const Header& header, const std::string& name) {
  const Segment& segment = header.segments.front();
  if (segment.integrity.empty() || segment.size) return false;
  ASSIGN_OR_RETURN(const Mapping status, ReadStatus(IntegrityName(name)));
  if (status.lines.size() != 1) return false;
  // The number of failed checks, then the number of sectors that it provides.
  const auto words = WordsOf(status.lines.front().words);
  return words.size() > 1 &&
         std::strtoull(words[1].c_str(), nullptr, 10) > status.lines.front().length;
}

// dm-integrity reads its whole journal whenever it is opened: 16,384 requests with chunks of 4 KiB.
// Returns where a journal of the kernel's default size ends, or 0 for a disk without one.
std::uint64_t EndOfIntegrityJournal(const FoundDisk& disk, const LuksKeys& keys) {
  for (const LuksKey& key : keys) {
    const Segment& segment = key.header->segments.front();
    if (key.header->uuid != disk.inside.uuid || segment.integrity.empty()) continue;
    return segment.offset + 4 * kKiB + std::min(64 * kMiB, disk.size / 128);
  }
  return 0;
}

Result<Sha256Digest> DigestOfStart(const FoundDisk& disk, std::uint64_t size) {
  ForgetCache(disk);
  ASSIGN_OR_RETURN(const UniqueFd fd, OpenStart(disk, size));
  Sha256Hasher hasher;
  RETURN_IF_ERROR(HashUpTo(fd.get(), disk.path, 0, size, hasher));
  return hasher.Finish();
}

}  // namespace

Result<Sha256Digest> DigestOfHeader(const FoundDisk& disk, const Header& header) {
  return DigestOfStart(disk, HeaderAreaSize(header));
}

// Most of the header's 16 MiB is unused. That part is compared only before a write, and at the end.
Result<bool> Layers::IsHeaderUnchanged(const FoundDisk& disk, const Header& header) const {
  ASSIGN_OR_RETURN(const Sha256Digest digest,
                   DigestOfStart(disk, writable_ ? HeaderAreaSize(header) : header.area.size()));
  return digest == (writable_ ? header.area_digest : Sha256(header.area));
}

Result<std::string> Layers::Open(const FoundDisk& disk, const LuksKeys& keys) {
  if (disk.below.empty()) return OpenDisk(disk, keys);
  std::vector<std::string> devices;
  for (const FoundDisk& below : disk.below) {
    ASSIGN_OR_RETURN(devices.emplace_back(), Open(below, keys));
  }
  if (disk.stretches.empty()) return OpenLuks(disk.below.front(), devices.front(), keys);
  return Map(disk, devices);
}

Result<std::string> Layers::OpenDisk(const FoundDisk& disk, const LuksKeys& keys) {
  // Two parts of a volume may lie on one disk.
  const auto known = std::ranges::find(disks_, disk.path, &Disk::path);
  if (known != disks_.end()) return known->device;
  ASSIGN_OR_RETURN(locks_.emplace_back(), OpenUnused(disk.path, writable_));
  std::string device = disk.path;
  if (disk.is_image_file) {
    ASSIGN_OR_RETURN(LoopDevice loop,
                     LoopDevice::Attach(locks_.back().get(), !writable_, disk.path));
    device = loop.path();
    opened_.push_back({device, std::move(loop)});
  }
  if (!writable_) {
    const std::string name =
        name_ + "-view" + (disks_.empty() ? "" : std::to_string(disks_.size() + 1));
    ASSIGN_OR_RETURN(const dev_t origin, DeviceNumber(device));
    ASSIGN_OR_RETURN(auto parts, MakeViewParts(disk.size, EndOfIntegrityJournal(disk, keys)));
    auto view = CreateView(name, origin, parts);
    for (ViewPart& part : parts) stores_.push_back(std::move(part.store));
    ASSIGN_OR_RETURN(device, std::move(view));
    opened_.push_back({name, {}});
    views_.push_back(name);
  }
  disks_.push_back({disk.path, device, disk.is_image_file});
  return device;
}

Result<std::string> Layers::OpenLuks(const FoundDisk& disk, const std::string& device,
                                     const LuksKeys& keys) {
  const std::string& uuid = disk.inside.uuid;
  if (luks_.contains(uuid)) return luks_[uuid];
  const auto key =
      std::ranges::find(keys, uuid, [](const LuksKey& one) { return one.header->uuid; });
  if (key == keys.end()) {
    return Fail(ErrorKind::kCannotUnlock, "no-secret",
                fmt::format("cannot open {}: no key is available for it", disk.path));
  }
  const Header& header = *key->header;
  ASSIGN_OR_RETURN(const bool is_unchanged, IsHeaderUnchanged(disk, header));
  if (!is_unchanged) {
    return RefuseDisk(
        "header-changed",
        fmt::format("the LUKS2 header of {} changed after it was checked", disk.path));
  }
  ASSIGN_OR_RETURN(CheckedHeader crypt, CheckedHeader::Load(header, device));
  const std::string name = luks_.empty() ? name_ : fmt::format("{}-{}", name_, opened_.size());
  RETURN_IF_ERROR(crypt.Activate(name, *key->volume_key));
  auto& opened = std::get<CheckedHeader>(opened_.emplace_back(name, std::move(crypt)).what);
  ASSIGN_OR_RETURN(const bool has_grown, HasIntegrityGrown(header, name));
  if (has_grown) {
    RETURN_IF_ERROR(opened.Deactivate(name));
    RETURN_IF_ERROR(opened.Activate(name, *key->volume_key));
  }
  RETURN_IF_ERROR(CompareTables(header, name, device, disk.size / kSector * kSector));
  return luks_[uuid] = MappingPath(name);
}

Result<std::string> Layers::Map(const FoundDisk& disk, const std::vector<std::string>& devices) {
  std::vector<std::string> numbers;
  for (const std::string& device : devices) {
    ASSIGN_OR_RETURN(const dev_t number, DeviceNumber(device));
    numbers.push_back(host::DeviceWord(number));
  }
  std::vector<MappingLine> table;
  for (const Stretch& stretch : disk.stretches) {
    MappingLine line{stretch.start, stretch.length, "linear", {}};
    if (stretch.stripe != 0) {
      line.target = "striped";
      line.words = fmt::format("{} {} ", stretch.areas.size(), stretch.stripe);
    } else if (stretch.areas.size() > 1) {
      // They are alike; what is written goes to all.
      line.target = kMirrorTarget;
      line.words = fmt::format("core 2 1024 nosync {} ", stretch.areas.size());
    }
    for (const Stretch::Area& area : stretch.areas) {
      line.words += fmt::format("{} {} ", numbers[area.below], area.start);
    }
    line.words.pop_back();
    table.push_back(std::move(line));
  }
  const std::string name = fmt::format("{}-{}", name_, opened_.size());
  ASSIGN_OR_RETURN(std::string device, CreateMapping(name, table));
  opened_.push_back({name, {}});
  return device;
}

Result<std::uint64_t> Layers::Usage() const {
  std::uint64_t sum = 0;
  for (const std::string& view : views_) {
    ASSIGN_OR_RETURN(const std::uint64_t used, UsageOf(view));
    sum += used;
  }
  return sum;
}

Status Layers::CheckMirrors() const {
  for (const Opened& opened : opened_) {
    if (!std::holds_alternative<std::monostate>(opened.what)) continue;
    ASSIGN_OR_RETURN(const Mapping status, ReadStatus(opened.name));
    for (const MappingLine& line : status.lines) {
      // "2 254:0 254:1 5/5 1 AA 1 core": a letter for each half; another one than A: it has failed.
      const auto words = WordsOf(line.words);
      if (line.target != kMirrorTarget || words.empty()) continue;
      const std::size_t halves = std::strtoul(words[0].c_str(), nullptr, 10);
      if (words.size() > halves + 3 && words[halves + 3] == std::string(halves, 'A')) continue;
      return Fail(ErrorKind::kOther, "flush-failed",
                  "cannot write to all members of the RAID 1 array: one of them has failed",
                  "detach the failed disk (see dmesg), then run verify again");
    }
  }
  return {};
}

bool Layers::Close(std::vector<std::string>& closed, Status& first) {
  for (std::size_t i = opened_.size(); i-- > 0;) {
    Opened& opened = opened_[i];
    Status status;
    if (auto* loop = std::get_if<LoopDevice>(&opened.what)) {
      status = loop->Detach();
    } else if (auto* crypt = std::get_if<CheckedHeader>(&opened.what)) {
      status = crypt->Deactivate(opened.name);
    } else {
      status = RemoveMapping(opened.name);
    }
    if (status) {
      closed.push_back(opened.name);
      opened_.erase(opened_.begin() + static_cast<std::ptrdiff_t>(i));
    } else if (first) {
      first = std::move(status);
    }
  }
  while (opened_.empty() && !stores_.empty()) {
    if (Status status = stores_.back().Detach(); !status) {
      if (first) first = std::move(status);
      return false;
    }
    stores_.pop_back();
  }
  return opened_.empty();
}

Status Layers::ProveClosed() const {
  ASSIGN_OR_RETURN(const auto mappings, ListMappings());
  std::string left;
  for (const std::string& mapping : mappings) {
    const bool is_ours =
        mapping == name_ || mapping.starts_with(name_ + "-") || mapping.starts_with(name_ + "_");
    if (is_ours) left += " mapping " + mapping;
  }
  if (!left.empty()) {
    return Fail(ErrorKind::kOther, "not-sealed", "these devices remain:" + left,
                "close these devices manually (umount, dmsetup remove) before you detach the disk");
  }
  return {};
}

std::string Layers::UsedBy() const {
  for (const Disk& disk : disks_) {
    const auto unused = OpenUnused(disk.path, writable_);
    if (unused || unused.error().code != "disk-in-use") continue;
    const auto device = DeviceNumber(disk.path);
    const std::string holders = device && !disk.is_image_file
                                    ? ": " + host::HoldersText(host::HoldersOfDevice(*device))
                                    : "";
    return unused.error().message + holders;
  }
  return {};
}

}  // namespace rescue::disk
