#include "rescue/repair/disks/free_space.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "rescue/repair/datadir/etcd_user.h"
#include "rescue/unlock/disk/mounting.h"

namespace rescue::session {
namespace {

using Disposal = DisposableFile::Kind;

// The rescue and etcd create a dozen files, and kubelet some for each static pod.
constexpr std::uint64_t kNeededInodes = 100;
// Below this share of free space, kubelet evicts pods. It counts without root's reserve.
constexpr std::uint64_t kKubeletPercent = 15;
constexpr std::uint32_t kUnprivilegedUid = 65534;

std::uint64_t Shortfall(std::uint64_t needed, std::uint64_t present) {
  return needed - std::min(needed, present);
}

// XFS frees the blocks of a deleted file in the background, but those of a truncated one at once.
Status DeleteAndFree(RealFileSystem& files, const std::string& path) {
  const auto fd = files.OpenDescriptor(path, O_WRONLY | O_NOFOLLOW);
  RETURN_IF_ERROR(files.Remove(path));
  struct stat status{};
  if (fd && ::fstat(fd->get(), &status) == 0 && status.st_nlink == 0) {
    std::ignore = ::ftruncate(fd->get(), 0);
  }
  return {};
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

std::optional<report::FullDisk> FreeSpace::FindShortage(const datadir::Target& target) const {
  const auto space = datadir::SpaceForEtcd(target);
  const std::uint64_t needed = wanted_.for_plan +
                               datadir::SpaceToStart(*target.data, wanted_.kept) +
                               datadir::SpaceForStartupCopy(target);
  if (!space || (space->free >= needed && space->free_inodes >= kNeededInodes)) return std::nullopt;
  report::FullDisk full{space->free, needed, largest_};
  full.disposable_files = disposable_.size();
  for (const DisposableFile& one : disposable_) full.disposable_bytes += one.file.bytes;
  return full;
}

Result<bool> FreeSpace::MakeRoom(disk::Volume& volume, const datadir::Target& target,
                                 const RoomWanted& wanted) {
  wanted_ = wanted;
  if (!FindShortage(target)) return false;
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
    as_found_ = FindShortage(target);
  }
  const auto shortage = FindShortage(target);
  if (!may_delete_ || disposable_.empty() || !shortage) return false;

  const std::size_t before = deleted_.size();
  RETURN_IF_ERROR(volume.AllowScratchWrites());
  ASSIGN_OR_RETURN(const DiskSpace for_root, volume.files().SpaceFor(0));
  Missing missing{Shortfall(shortage->needed, shortage->free),
                  Shortfall(kNeededInodes, for_root.free_inodes)};
  // Another user gets nothing until root's reserve is complete again.
  if (shortage->free == 0 && datadir::EtcdUidOf(target) != 0) {
    missing.bytes += Shortfall(volume.ReadRootReserve(), for_root.free_with_reserve);
  }
  const std::uint64_t missing_for_plan = Shortfall(wanted.for_plan, for_root.free);
  // If the operator has to free space for etcd anyway, only the repair is worth a deletion.
  const bool is_enough = shortage->disposable_bytes >= missing.bytes;
  if (!is_enough) missing.bytes = missing_for_plan;
  const std::uint64_t missing_for_start = Shortfall(missing.bytes, missing_for_plan);
  RETURN_IF_ERROR(DeleteFor(volume, Disposal::kOld, missing));
  RETURN_IF_ERROR(DeleteFor(volume, Disposal::kLog, missing));
  missing.bytes = Shortfall(missing.bytes, missing_for_start);
  RETURN_IF_ERROR(DeleteFor(volume, Disposal::kSpareSegment, missing));
  // File systems release the blocks when they commit.
  RETURN_IF_ERROR(disk::Flush(volume.mount_point()));
  ASSIGN_OR_RETURN(const DiskSpace left, volume.files().SpaceFor(kUnprivilegedUid));
  is_low_for_kubelet_ =
      Shortfall(left.free, shortage->needed) < left.capacity / 100 * kKubeletPercent;
  if (FindShortage(target)) {
    largest_ = FindLargestPaths(volume.files());
    disposable_.clear();  // Offering the same option again would not help.
  }
  return deleted_.size() > before;
}

Status FreeSpace::DeleteFor(disk::Volume& volume, Disposal kind, Missing& missing) {
  while (missing.bytes > 0 || missing.inodes > 0) {
    const auto chosen = TakeBestFit(disposable_, kind, missing.bytes);
    if (!chosen) break;
    const auto& [path, bytes] = chosen->file;
    const auto status = volume.files().Stat(path);
    const Status deleted = status ? DeleteAndFree(volume.files(), path) : Fail(status.error());
    // An immutable file stays, and others are deleted in its place.
    if (!deleted && deleted.error().code == "permission") continue;
    RETURN_IF_ERROR(deleted);
    deleted_.push_back({*chosen, *status});
    missing = {Shortfall(missing.bytes, bytes), Shortfall(missing.inodes, 1)};
  }
  return {};
}

void FreeSpace::Describe(report::DiskPreparation& preparation) const {
  preparation.full = as_found_;
  preparation.is_low_for_kubelet = is_low_for_kubelet_;
  for (const auto& [chosen, status] : deleted_) {
    preparation.deleted.push_back(chosen.file);
    if (chosen.kind == Disposal::kLog) preparation.current_logs.push_back(chosen.file);
  }
}

Status FreeSpace::DeleteOnDisk(disk::Volume& volume) {
  // From here on the files themselves show what etcd needs.
  wanted_ = {};
  for (const auto& [chosen, status] : deleted_) {
    if (volume.files().Stat(chosen.file.path) == status) continue;
    return Fail(
        ErrorKind::kRefused, "plan-stale",
        fmt::format("the plan is out of date: /{} has changed", Printable(chosen.file.path)),
        "make sure that no other machine uses the disk, then plan again");
  }
  for (const Deleted& one : deleted_) {
    RETURN_IF_ERROR(DeleteAndFree(volume.files(), one.chosen.file.path));
  }
  return deleted_.empty() ? Status() : disk::Flush(volume.mount_point());
}

}  // namespace rescue::session
