#include "rescue/repair/rpc/console_rights.h"

#include <sys/stat.h>

namespace rescue::rpc {
namespace {

std::unexpected<Error> BeyondTheWizard(std::string_view what) {
  return Fail(ErrorKind::kUsage, "not-on-this-console",
              fmt::format("{} is not allowed on the wizard's console, because the wizard does not "
                          "offer it",
                          what),
              "leave it out, or put the job on the image's boot disk");
}

// A label or a UUID is no file, and only ever selects a block device.
bool NamesOtherFileThanDisk(const std::string& selector) {
  struct stat file{};
  return ::stat(selector.c_str(), &file) == 0 && !S_ISBLK(file.st_mode);
}

}  // namespace

Status CheckConsoleRights(unattended::AtEnd action) {
  // A reboot leads to the firmware's menu, and lets the TPM release its secret again.
  if (action == unattended::AtEnd::kReboot) return BeyondTheWizard("a reboot");
  return {};
}

Status CheckConsoleRights(const unattended::Job& job) {
  const session::Request& request = job.request;
  const session::DiskRequest& disk = *request.disk;
  const std::pair<bool, std::string_view> excesses[] = {
      {!request.journal_directory.empty(), "the field journal"},
      {!request.data_directory.empty(), "the field data-dir"},
      {!request.log_directory.empty(), "the field wal-dir"},
      // Disks of other nodes than Constellation's are opened without a profile, too.
      {disk.policy.profile != disk::HeaderPolicy().profile, "the profile luks2"},
      {!disk.policy.accepted.empty(), "the field accept-header"},
      {NamesOtherFileThanDisk(disk.name), "a disk that is not a block device"},
      {NamesOtherFileThanDisk(job.report.disk), "a report.disk that is not a block device"},
      {job.seal && job.seal->any_system, "the field seal.any-system"},
      {job.seal && job.seal->to != unattended::SealJob::To::kNv, "a seal.to other than nv"}};
  for (const auto& [is_asked, what] : excesses) {
    if (is_asked) return BeyondTheWizard(what);
  }
  RETURN_IF_ERROR(CheckConsoleRights(job.at_end.value_or(unattended::AtEnd::kWait)));
  return CheckConsoleRights(job.at_failure.value_or(unattended::AtEnd::kWait));
}

}  // namespace rescue::rpc
