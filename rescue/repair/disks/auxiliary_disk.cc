#include "rescue/repair/disks/auxiliary_disk.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>

#include "rescue/common/base/real_file_system.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/repair/report/report.h"
#include "rescue/unlock/disk/leftovers.h"
#include "rescue/unlock/disk/mounting.h"
#include "rescue/unlock/secret/supply.h"
#include "rescue/unlock/secret/tpm_places.h"

namespace rescue::session {
namespace {

// Mounts, calls, unmounts. What the call says counts more than trouble at the end.
template <typename T, typename Use>
Result<T> WithDisk(const disk::FoundDisk& disk, bool read_only, const Use& use) {
  if (!CanHoldFiles(disk)) {
    return Fail(ErrorKind::kUsage, "not-found",
                fmt::format("cannot use {}: it has no supported file system", disk.path),
                "use a disk with a vfat or ext4 file system");
  }
  const SignalsWait until_closed;
  ASSIGN_OR_RETURN(const std::string mount_point,
                   disk::MountPrivately(disk.path, disk.content, disk::NewName(""), read_only));
  Result<T> result = use(mount_point);
  Status closed = read_only ? Status() : disk::Flush(mount_point);
  if (Status unmounted = disk::Unmount(mount_point); closed) closed = std::move(unmounted);
  if (result && !closed) return Fail(std::move(closed).error());
  return result;
}

// Where the kernel shows the whole disk that a partition is part of.
std::filesystem::path WholeDisk(const std::string& device) {
  struct stat st{};
  std::error_code error;
  if (::stat(device.c_str(), &st) != 0) return {};
  const std::filesystem::path shown = std::filesystem::canonical(
      fmt::format("/sys/dev/block/{}:{}", ::major(st.st_rdev), ::minor(st.st_rdev)), error);
  return std::filesystem::exists(shown / "partition", error) ? shown.parent_path() : shown;
}

// As a person writes it: "/secret.json" is below the disk's root, too.
std::string Below(std::string path) {
  path.erase(0, path.find_first_not_of('/'));
  return path;
}

}  // namespace

bool CanHoldFiles(const disk::FoundDisk& disk) {
  const bool known = disk.content == "vfat" || disk.content == "ext4";
  return known && !disk.is_candidate && !disk.is_image_file && disk.below.empty();
}

bool IsBootDisk(const disk::FoundDisk& disk) {
  const auto esp = secret::FindEsp();
  return esp && WholeDisk(*esp) == WholeDisk(disk.path);
}

Result<SecretBytes> ReadSecretOn(const disk::FoundDisk& disk, const std::string& path) {
  return WithDisk<SecretBytes>(
      disk, /*read_only=*/true, [&](const std::string& mount_point) -> Result<SecretBytes> {
        ASSIGN_OR_RETURN(const auto files, RealFileSystem::OpenRoot(mount_point));
        ASSIGN_OR_RETURN(const UniqueFd fd, files->OpenDescriptor(Below(path), O_RDONLY));
        return secret::ReadSecretFd(fd.get(), path + " on " + disk.path);
      });
}

Status SaveReportOn(const disk::FoundDisk& disk, const std::string& path, const std::string& text,
                    const std::string& json) {
  return WithDisk<void>(disk, /*read_only=*/false, [&](const std::string& mount_point) -> Status {
    ASSIGN_OR_RETURN(const auto files, RealFileSystem::OpenRoot(mount_point));
    return report::SaveReportIn(*files, Below(path), text, json);
  });
}

}  // namespace rescue::session
