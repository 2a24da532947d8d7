#include "rescue/repair/disks/disk_preparer.h"

#include <filesystem>

#include "rescue/repair/pipeline/context.h"

namespace rescue::session {
namespace {

constexpr std::string_view kCorruptSector = "corrupt-sector";

// The run reads these paths, which may be on the volume.
std::vector<std::string> PathsInUse(const Request& request) {
  std::vector<std::string> paths;
  for (const std::string& path : {request.change.source.name(), request.log_directory}) {
    if (!path.empty()) paths.push_back(CleanPath(path));
  }
  return paths;
}

}  // namespace

DiskPreparer::DiskPreparer(const Request& request)
    : request_(request),
      space_(request.change.options.remove_disposable || request.change.shows_preparation,
             PathsInUse(request)) {}

// A restore sets the old files aside as they are.
bool DiskPreparer::OverwritesSectors() const {
  const ChangeRequest& change = request_.change;
  const bool has_consent = change.shows_preparation || change.options.accept_loss ||
                           change.options.accepted.contains(std::string(kCorruptSector));
  return has_consent && NeedsPlan(request_.command) && !RestoresBackup(request_);
}

// A command that prints or copies data must not pass zeros off as that data.
bool DiskPreparer::ReadsZeros() const {
  if (NeedsPlan(request_.command)) return OverwritesSectors() || RestoresBackup(request_);
  if (request_.command == Command::kReadOnlyTask) return request_.disk->reads_corrupt_sectors;
  return request_.command != Command::kVerify;
}

Status DiskPreparer::Attach(disk::Volume& volume, datadir::Target& target, disk::Access access) {
  access_ = access;
  if (const std::uint64_t sector_size = volume.checked_sector_size(); sector_size != 0) {
    sectors_.Watch(target, sector_size, ReadsZeros());
  }
  if (NeedsPlan(request_.command)) initialized_bytes_ = volume.initialized_bytes();
  if (access != disk::Access::kReadWrite) return {};
  // The record of the sectors needs some space.
  if (prepared_.empty()) RETURN_IF_ERROR(space_.DeleteOnDisk(volume));
  const bool is_new = prepared_.insert(target.node->layout.data_directory).second;
  return is_new && OverwritesSectors() ? sectors_.Overwrite(target, /*is_rehearsal=*/false)
                                       : Status();
}

Result<bool> DiskPreparer::MakeRoom(disk::Volume& volume, const datadir::Target& target,
                                    const RoomWanted& wanted) {
  if (access_ == disk::Access::kReadWrite) return false;
  return space_.MakeRoom(volume, target, wanted);
}

Status DiskPreparer::Review(const datadir::Target& target, report::Rehearsed& rehearsed) {
  if (access_ == disk::Access::kScratchView && OverwritesSectors()) {
    RETURN_IF_ERROR(sectors_.Overwrite(target, /*is_rehearsal=*/true));
  }
  const edit::EditList& edits = rehearsed.plan->edits;
  // A restore has checked its own room, and drafting its edits would read the old files.
  if (edits.empty() || RestoresBackup(request_) || !space_.as_found()) return {};
  ASSIGN_OR_RETURN(const auto need, edit::ComputeSpaceNeed(*target.data, edits));
  Status fits =
      edit::CheckSpace(*target.data, *target.journal.files, target.journal.directory, need);
  if (fits || request_.command != Command::kPlan || request_.change.shows_preparation) return fits;
  rehearsed.apply_refusal = Explain(target, std::move(fits).error());
  return {};
}

Status DiskPreparer::CheckConfirmed() const {
  const report::DiskPreparation preparation = facts();
  const ChangeRequest& change = request_.change;
  if (!change.shows_preparation || !preparation.needs_consent() ||
      change.confirmed_preparation == report::Fingerprint(preparation)) {
    return {};
  }
  return Fail(
      ErrorKind::kRefused, "plan-stale",
      "the plan is out of date: the rescue would delete or overwrite something that was not "
      "confirmed",
      "plan again, and review the new plan");
}

report::DiskPreparation DiskPreparer::facts() const {
  report::DiskPreparation preparation;
  preparation.initialized_bytes = initialized_bytes_;
  preparation.corrupt = sectors_.files();
  preparation.overwrites_corrupt = !preparation.corrupt.empty() && OverwritesSectors();
  space_.Describe(preparation);
  return preparation;
}

std::string DiskPreparer::DescribeShortage(const datadir::Target& target) const {
  const auto full = space_.FindShortage(target);
  if (!full) return {};
  return fmt::format("etcd would exit, because {}; {}", report::Describe(*full),
                     report::DescribeWayToMakeRoom(*full));
}

Error DiskPreparer::Explain(const datadir::Target& target, Error error) const {
  const auto corrupt = sectors_.files();
  if (IsReadError(error) && !corrupt.empty() && NeedsPlan(request_.command) && !ReadsZeros()) {
    Error refusal(ErrorKind::kRefused, kCorruptSector, report::DescribeCorruption(corrupt),
                  Offer("a copy of the disk would fail alike. Prefer the disk of another member[; "
                        "to count those sectors as destroyed and recover the rest, add <--accept> "
                        "corrupt-sector]"));
    refusal.retry = {{"--accept", std::string(kCorruptSector)}};
    return refusal;
  }
  const auto full =
      error.code == "no-space" && space_.as_found() ? space_.FindShortage(target) : std::nullopt;
  if (!full) return error;
  error.message = report::Describe(*full);
  error.hint = report::DescribeWayToMakeRoom(*full);
  if (full->disposable_files > 0) error.retry = {{"--remove-disposable"}};
  return error;
}

}  // namespace rescue::session
