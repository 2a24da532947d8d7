#include "rescue/repair/session/free_space.h"

#include <sys/statvfs.h>

#include "rescue/unlock/disk/mounting.h"

namespace rescue::session {
namespace {

using Disposal = DisposableFile::Kind;

// The rescue and etcd create a dozen files, and kubelet some for each static pod.
constexpr std::uint64_t kNeededInodes = 100;
// Below this share of free space, kubelet evicts pods. Only old files are deleted to reach it.
constexpr std::uint64_t kKubeletPercent = 15;
// If current logs have to go, the node should not be full again within minutes.
constexpr std::uint64_t kHeadroom = 16 * kMiB;

struct VolumeSpace {
  std::uint64_t free = 0;  // without root's reserve
  std::uint64_t capacity = 0;
  std::uint64_t missing_inodes = 0;
};

Result<VolumeSpace> MeasureVolume(const disk::Volume& volume) {
  struct statvfs status{};
  if (::statvfs(volume.mount_point().c_str(), &status) != 0) {
    return FailErrno("get the free space of", "the volume", errno);
  }
  // btrfs has no fixed number of inodes.
  const std::uint64_t inodes = status.f_files == 0 ? kNeededInodes : status.f_favail;
  return VolumeSpace{std::uint64_t{status.f_bavail} * status.f_frsize,
                     std::uint64_t{status.f_blocks} * status.f_frsize,
                     kNeededInodes - std::min(kNeededInodes, inodes)};
}

// Returns etcd's spare segment, if it is in the data directory.
std::optional<report::PathSize> FindSpareSegment(const datadir::Target& target) {
  const auto file = target.data->Open(datadir::kSpareSegment);
  if (!file || target.places.log != nullptr) return std::nullopt;
  const std::string path = JoinPath(target.node->layout.data_directory, datadir::kSpareSegment);
  const auto status = target.volume->Stat(path);
  if (!status || status->type != FileType::kRegular) return std::nullopt;
  return report::PathSize{path, (*file)->allocated()};
}

}  // namespace

std::optional<report::FullDisk> FreeSpace::FindShortage(const disk::Volume& volume,
                                                        const datadir::Target& target) const {
  const auto space = MeasureVolume(volume);
  const std::uint64_t needed = wanted_.for_plan + datadir::SpaceToStart(*target.data, wanted_.kept);
  if (!space || (space->free >= needed && space->missing_inodes == 0)) return std::nullopt;
  report::FullDisk full{space->free, needed, space->missing_inodes > 0, largest_};
  full.disposable_files = disposable_.size();
  for (const DisposableFile& one : disposable_) full.disposable_bytes += one.file.bytes;
  return full;
}

Result<bool> FreeSpace::MakeRoom(disk::Volume& volume, const datadir::Target& target,
                                 const RoomWanted& wanted) {
  wanted_ = wanted;
  if (!FindShortage(volume, target)) return false;
  const auto spare = FindSpareSegment(target);
  if (!as_found_) {
    largest_ = FindLargestPaths(volume.files());
    disposable_ =
        FindDisposableFiles(volume.files(), target.node->layout.data_directory, protected_paths_);
    // Deleting a spare that etcd will use frees space only for the plan.
    const bool helps_plan = volume.files().FreeSpace().value_or(0) < wanted.for_plan;
    if (spare && (!wanted.kept.spare_segment || helps_plan)) {
      const Disposal kind = wanted.kept.spare_segment ? Disposal::kSpareSegment : Disposal::kOld;
      disposable_.insert(disposable_.begin(), {*spare, kind});
    }
    as_found_ = FindShortage(volume, target);
  }
  const auto shortage = FindShortage(volume, target);
  if (!may_delete_ || disposable_.empty() || !shortage) return false;

  const std::size_t before = deleted_.size();
  RETURN_IF_ERROR(volume.AllowScratchWrites());
  ASSIGN_OR_RETURN(const VolumeSpace space, MeasureVolume(volume));
  RETURN_IF_ERROR(DeleteUntil(volume, Disposal::kOld,
                              shortage->needed + space.capacity / 100 * kKubeletPercent));
  if (FindShortage(volume, target)) {
    RETURN_IF_ERROR(DeleteUntil(volume, Disposal::kLog, shortage->needed + kHeadroom));
  }
  RETURN_IF_ERROR(DeleteUntil(volume, Disposal::kSpareSegment, wanted.for_plan));
  if (FindShortage(volume, target)) largest_ = FindLargestPaths(volume.files());
  return deleted_.size() > before;
}

Status FreeSpace::DeleteUntil(disk::Volume& volume, Disposal kind, std::uint64_t goal) {
  while (true) {
    ASSIGN_OR_RETURN(const VolumeSpace space, MeasureVolume(volume));
    std::uint64_t bytes = goal - std::min(goal, space.free);
    std::uint64_t inodes = space.missing_inodes == 0 ? 0 : 10 * kNeededInodes;
    const std::size_t before = deleted_.size();
    std::vector<DisposableFile> kept;
    for (DisposableFile& one : std::exchange(disposable_, {})) {
      if (one.kind != kind || (bytes == 0 && inodes == 0)) {
        kept.push_back(std::move(one));
        continue;
      }
      if (one.file.bytes == 0 && inodes == 0) continue;
      RETURN_IF_ERROR(Delete(volume, one.file));
      bytes -= std::min(bytes, one.file.bytes);
      inodes -= std::min<std::uint64_t>(inodes, 1);
    }
    disposable_ = std::move(kept);
    if (deleted_.size() == before) return {};
    // File systems release the blocks when they commit.
    RETURN_IF_ERROR(disk::Flush(volume.mount_point()));
  }
}

Status FreeSpace::Delete(disk::Volume& volume, const report::PathSize& file) {
  const auto status = volume.files().Stat(file.path);
  // An immutable file stays, and others are deleted in its place.
  const Status deleted = status ? volume.files().Remove(file.path) : Fail(status.error());
  if (!deleted) return deleted.error().code == "permission" ? Status() : deleted;
  deleted_.push_back(file);
  deleted_status_.push_back(*status);
  return {};
}

Status FreeSpace::DeleteOnDisk(disk::Volume& volume) {
  // From here on the files themselves show what etcd needs.
  wanted_ = {};
  for (std::size_t i = 0; i < deleted_.size(); ++i) {
    if (volume.files().Stat(deleted_[i].path) == deleted_status_[i]) continue;
    return Fail(
        ErrorKind::kRefused, "plan-stale",
        fmt::format("the plan is out of date: /{} has changed", Printable(deleted_[i].path)),
        "make sure that no other machine uses the disk, then plan again");
  }
  for (const report::PathSize& file : deleted_) RETURN_IF_ERROR(volume.files().Remove(file.path));
  return deleted_.empty() ? Status() : disk::Flush(volume.mount_point());
}

}  // namespace rescue::session
