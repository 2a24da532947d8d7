#include "rescue/unlock/disk/volume.h"

#include "rescue/common/base/mount.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/unlock/disk/boot_probe.h"
#include "rescue/unlock/disk/ext4.h"
#include "rescue/unlock/disk/layers.h"
#include "rescue/unlock/disk/leftovers.h"
#include "rescue/unlock/disk/mounting.h"
#include "rescue/unlock/disk/tree.h"

namespace rescue::disk {
namespace {

// What carries the file system: the disk, or what it opens to.
FoundDisk VolumeOf(const FoundDisk& disk) {
  if (disk.inside.kind != ContentKind::kLuks2) return disk;
  FoundDisk inner;
  inner.path = disk.path;
  inner.size = disk.size;
  inner.below = {disk};
  return inner;
}

// By the mappings that show what they open to.
using Opened = std::map<std::string, FoundDisk>;

// What was seen on the mappings, as it can be found once more: on the disks themselves.
void PutOn(const Opened& opened, FoundDisk& disk) {
  for (FoundDisk& below : disk.below) PutOn(opened, below);
  for (const auto& [mapping, luks] : opened) {
    const bool is_it = disk.path == mapping;
    if (!is_it && !disk.path.starts_with(mapping + ":")) continue;
    if (is_it) disk.below = {luks};
    disk.path.replace(0, mapping.size(), luks.path);
    break;
  }
  if (const FoundDisk* const luks = LuksDiskOf(disk)) disk.luks_uuid = luks->inside.uuid;
}

}  // namespace

struct Volume::Parts {
  Parts(FoundDisk found, std::string new_name, Access wanted)
      : disk(std::move(found)),
        access(wanted),
        name(std::move(new_name)),
        layers(name, access == Access::kReadWrite) {}

  SignalsWait until_closed;  // first: the last to go
  FoundDisk disk;
  std::vector<Header> headers;  // of the LUKS2 disks that it lies on
  bool allow_all = false;
  Access access = Access::kView;
  std::string name;
  std::string device;  // that carries the file system
  std::string file_system;
  Result<std::string> recognised;  // again, after it was unmounted
  std::uint64_t initialized_bytes = 0;
  std::string failed_probe;
  Status mirrored;
  std::string mount_point;  // "" when not mounted
  std::vector<std::string> notes;

  Layers layers;
  std::unique_ptr<RealFileSystem> files;

  ~Parts() {
    std::vector<std::string> closed;
    (void)Close(closed);
  }

  std::uint64_t CheckedSectorSize() const {
    std::uint64_t size = 0;
    for (const Header& header : headers) {
      const Segment& segment = header.segments.front();
      if (!segment.integrity.empty()) size = std::max<std::uint64_t>(size, segment.sector_size);
    }
    return size;
  }

  // Opens everything, or closes what is open already and proves that, too.
  Status Open(const LuksKeys& keys) {
    Status opened = Mount(keys);
    if (opened || layers.empty()) return opened;
    std::vector<std::string> closed;
    const Status left = CloseAndProve(closed);
    if (!left) opened.error().message += "; cleaning up also failed: " + left.error().message;
    return opened;
  }

  Status Mount(const LuksKeys& keys) {
    ASSIGN_OR_RETURN(device, layers.Open(VolumeOf(disk), keys));
    const bool is_view = access != Access::kReadWrite;
    const bool is_damaged =
        disk.inside.kind == ContentKind::kFileSystem && !disk.inside.next.empty();
    if (is_view && is_damaged) RETURN_IF_ERROR(MendExt4(device));
    ASSIGN_OR_RETURN(file_system, FileSystemOn(device, allow_all));
    if (const std::uint64_t sector_size = CheckedSectorSize(); sector_size != 0) {
      ASSIGN_OR_RETURN(initialized_bytes, InitializeVolumeEnd(device, file_system, sector_size));
    }
    if (!allow_all) failed_probe = WhyBootProbeFails(device);
    ASSIGN_OR_RETURN(mount_point,
                     MountPrivately(device, file_system, name, access == Access::kView));
    ASSIGN_OR_RETURN(files, RealFileSystem::OpenRoot(mount_point));
    if (access != Access::kView || initialized_bytes > 0) return {};
    // Opening a cleanly closed disk and mounting it read-only writes nothing.
    ASSIGN_OR_RETURN(const std::uint64_t used, layers.Usage());
    if (used > 0) {
      notes.push_back(fmt::format(
          "the node was not shut down cleanly: {} of disk journal data was replayed in memory only",
          FormatSize(used)));
    }
    return {};
  }

  // The order of closing. What fails is tried once more, and the rest all the same, so that as little
  // as possible stays open; the first failure of the last attempt is reported.
  //   1. files: our own descriptors below the mount point
  //   2. syncfs, so that a write error is heard of here and not lost in the unmount
  //   3. unmount: ext4 writes its superblock and flushes
  //   -  what a node would now recognise on the volume
  //   4. the layers from the top down: dm-integrity writes back its journal; the key in the kernel;
  //      the views and their stores; loop devices over image files
  //   5. the locks on the disks
  Status Close(std::vector<std::string>& closed) {
    files.reset();
    const Status flushed = mount_point.empty() ? Status() : Flush(mount_point);
    Status done = CloseOnce(closed);
    if (!done) done = CloseOnce(closed);
    layers.Unlock();
    if (done && flushed) return mirrored;
    return done ? flushed : done;
  }

  Status CloseOnce(std::vector<std::string>& closed) {
    Status first;
    if (!mount_point.empty()) {
      first = Unmount(mount_point);
      if (first) {
        closed.push_back(std::exchange(mount_point, {}));
        recognised = FileSystemOn(device, allow_all);
        if (!allow_all && access == Access::kReadWrite) failed_probe = WhyBootProbeFails(device);
        mirrored = layers.CheckMirrors();
      }
    }
    layers.Close(closed, first);
    return first;
  }

  // Asks the kernel, not our own memory of what was opened.
  Status ProveClosed() const {
    for (const Header& header : headers) RETURN_IF_ERROR(DropKernelKeys(header.uuid));
    const std::string place = JoinPath(kMountPoints, name);
    ASSIGN_OR_RETURN(const bool mounted, IsMounted(place));
    if (mounted) {
      return Fail(
          ErrorKind::kOther, "not-sealed", "this mount remains: " + place,
          "unmount the volume manually (umount, dmsetup remove) before you detach the disk");
    }
    return layers.ProveClosed();
  }

  // An error says that the disk may still be open, whatever else went wrong.
  Status CloseAndProve(std::vector<std::string>& closed) {
    const Status done = Close(closed);
    Status proven = ProveClosed();
    if (proven) return done;
    Error& error = proven.error();
    error.code = "not-sealed";
    error.message = fmt::format("{} may still be open: {}", disk.path, error.message);
    if (!done) error.message += "; " + done.error().message;
    return proven;
  }
};

Volume::Volume(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}
Volume::~Volume() = default;

const std::string& Volume::file_system() const { return parts_->file_system; }
const std::string& Volume::mount_point() const { return parts_->mount_point; }
RealFileSystem& Volume::files() { return *parts_->files; }
const std::vector<std::string>& Volume::notes() const { return parts_->notes; }

std::uint64_t Volume::checked_sector_size() const { return parts_->CheckedSectorSize(); }
std::uint64_t Volume::initialized_bytes() const { return parts_->initialized_bytes; }
const std::string& Volume::failed_probe() const { return parts_->failed_probe; }

std::uint64_t Volume::ReadRootReserve() const { return ReadExt4Reserve(parts_->device); }

Status Volume::AllowScratchWrites() {
  if (parts_->access != Access::kView) return {};
  const auto mounted =
      MountAt({parts_->device, parts_->file_system, "remount,rw,nosuid,nodev,noexec,noatime"},
              parts_->mount_point);
  if (!mounted) return FailErrno("remount", "the copy-on-write overlay", mounted.error());
  parts_->access = Access::kScratchView;
  return {};
}

Status Volume::CheckView() const {
  RETURN_IF_ERROR(parts_->layers.Usage());
  return {};
}

Result<CloseReport> Volume::Close(bool will_reopen) && {
  const std::unique_ptr<Parts> parts = std::move(parts_);
  CloseReport report;
  // A full view must be heard of, but it is no reason to leave the disk open.
  const auto view_state = parts->layers.Usage();
  RETURN_IF_ERROR(parts->CloseAndProve(report.closed));
  report.used_by = parts->layers.UsedBy();
  report.failed_probe = parts->failed_probe;
  if (const auto& seen = parts->recognised) {
    report.file_system = *seen;
  } else if (seen.error().code == "file-system-damaged") {
    report.file_system = "a damaged ext4";
  } else if (seen.error().code != "no-file-system") {
    report.unreadable = seen.error().message;
  }
  if (will_reopen) parts->headers.clear();
  for (const Header& header : parts->headers) {
    const FoundDisk& disk = *LuksDiskOf(parts->disk, header.uuid);
    ASSIGN_OR_RETURN(const Sha256Digest digest, DigestOfHeader(disk, header));
    if (!report.header_digest) report.header_digest = digest;
    if (digest != header.area_digest) {
      Error error = ErrorFor(
          "header-changed",
          fmt::format("the LUKS2 header of {} changed while the disk was open", disk.path));
      error.kind = ErrorKind::kOther;
      return Fail(std::move(error));
    }
  }
  RETURN_IF_ERROR(view_state);
  return report;
}

Result<std::unique_ptr<Volume>> OpenVolume(const FoundDisk& disk, const LuksKeys& keys,
                                           Access access, Profile profile) {
  if (kIsOneFile) return NeedsFullProgram("open a disk");
  RETURN_IF_ERROR(CheckDeviceMapper());
  const Header* const first = keys.empty() ? nullptr : keys.front().header;
  auto parts = std::make_unique<Volume::Parts>(
      disk, NewName(first != nullptr ? first->uuid : disk.inside.uuid), access);
  for (const LuksKey& key : keys) {
    if (LuksDiskOf(disk, key.header->uuid) != nullptr) parts->headers.push_back(*key.header);
  }
  parts->allow_all = first == nullptr || profile == Profile::kLuks2 || !HasStateToken(*first);
  RETURN_IF_ERROR(parts->Open(keys));
  return std::unique_ptr<Volume>(new Volume(std::move(parts)));
}

Result<std::vector<FoundDisk>> FindVolumesInside(const std::vector<FoundDisk>& disks,
                                                 const std::vector<FoundDisk>& beside,
                                                 const LuksKeys& keys) {
  if (kIsOneFile) return NeedsFullProgram("open a disk");
  RETURN_IF_ERROR(CheckDeviceMapper());
  const SignalsWait until_closed;
  Layers layers(NewName(keys.front().header->uuid), /*writable=*/false);
  Opened opened;
  std::vector<FoundDisk> found;
  const auto look = [&]() -> Status {
    std::vector<FoundDisk> all = disks;
    std::ranges::copy(beside, std::back_inserter(all));
    for (const FoundDisk& disk : all) {
      ASSIGN_OR_RETURN(const std::string mapping, layers.Open(VolumeOf(disk), keys));
      ASSIGN_OR_RETURN(found.emplace_back(), ExamineDisk(mapping));
      opened.emplace(mapping, disk);
    }
    std::vector<FoundDisk> inside = found;
    AddVolumes(found);
    // A group may reach over to disks that are not encrypted.
    if (compat::Contains(found, "LVM2_incomplete", &FoundDisk::content)) {
      ASSIGN_OR_RETURN(found, FindDisks());
      std::erase_if(found, [](const FoundDisk& one) { return one.content != "LVM2_member"; });
      std::ranges::move(inside, std::back_inserter(found));
      AddVolumes(found);
    }
    for (FoundDisk& one : found) PutOn(opened, one);
    std::erase_if(found, [&](const FoundDisk& one) {
      return std::ranges::none_of(disks,
                                  [&](const FoundDisk& disk) { return LiesOn(one, disk.path); });
    });
    return {};
  };
  Status looked = look();
  std::vector<std::string> closed;
  Status first;
  if (!layers.Close(closed, first)) layers.Close(closed, first = {});
  layers.Unlock();
  RETURN_IF_ERROR(looked);
  RETURN_IF_ERROR(first);
  for (const LuksKey& key : keys) RETURN_IF_ERROR(DropKernelKeys(key.header->uuid));
  return found;
}

}  // namespace rescue::disk
