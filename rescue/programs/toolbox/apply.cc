#include <filesystem>
#include <fstream>

#include "rescue/common/base/json.h"
#include "rescue/programs/toolbox/conversation.h"

namespace rescue::cli {
namespace {

// `apply FILE`: what `plan --out FILE` has planned. That it may be done was said by whoever gives
// the file; another file is left to MakeRequest, which knows what it may be.
Status TakePlan(RescueWords& words, std::vector<std::string>& line) {
  PlaceWords& places = words.places;
  std::error_code error;
  if (places.directories.size() != 1 ||
      !std::filesystem::is_regular_file(places.directories.front(), error)) {
    return {};
  }
  const std::string file = places.directories.front();
  const auto text = ReadSmallFile(file, unattended::kLargestJob);
  if (!text && std::ifstream(file).peek() == '{') return Fail(text.error());
  if (!text || !*text || !AsText(**text).starts_with('{')) return {};
  auto document = ParseJson(AsText(**text));
  if (!document) return Fail(std::move(document).error().Within("read " + file));
  ASSIGN_OR_RETURN(auto job,
                   unattended::ReadJob(*document, unattended::JobUse::kLook, places.request));
  places.request = std::move(job.request);
  const session::DiskRequest& disk = *places.request.disk;
  places.directories.clear();
  if (!places.request.data_directory.empty()) {
    places.directories.push_back(places.request.data_directory);
  }
  if (!disk.consent_uuid.empty()) places.disks = {disk.name.empty() ? "auto" : disk.name};
  std::ranges::replace(
      line, file,
      places.disks.empty() ? places.request.data_directory : "--disk=" + places.disks.front());
  words.yes = true;
  if (!places.request.change.confirmed_plan.empty()) return {};
  return Fail(ErrorKind::kUsage, "no-plan",
              fmt::format("cannot apply {}: the file does not contain a plan fingerprint", file),
              "create a plan file with `etcd-rescue plan --out FILE`, or run a job file with "
              "`etcd-rescue run`");
}

struct ApplyCommand {
  RescueWords words;
  bool dry_run = false;

  void Declare(CLI::App& command) {
    words.Declare(command, kPlanOptions | session::Option::kApproval);
    words.AddYes(command,
                 "do not ask for confirmation; at worst, the wrong directory or disk is changed "
                 "and you must run undo");
    command.add_flag("--dry-run", dry_run,
                     "only show what this command would write, even with --yes");
  }
  int Run(Typed typed) const {
    RescueWords complete = words;
    const std::vector<std::string> original = typed.words;
    complete.plan_file = TakePlan(complete, typed.words);
    // An option whose value was forgotten takes --dry-run as its value.
    if (!dry_run && !compat::Contains(original, "--dry-run")) {
      return Converse(session::Command::kApply, complete, typed);
    }
    complete.is_dry_run = true;
    if (typed.words != original)
      complete.apply_plan_file = CommandsForSameData(typed, original).apply;
    return Converse(session::Command::kPlan, complete, typed);
  }
};

}  // namespace

const Command kApplyCommand = {.name = "apply",
                               .help = "recover this member, or restore a backup with --from",
                               .examples = R"(
  etcd-rescue apply /var/lib/etcd
  etcd-rescue apply /var/lib/etcd --from snapshot.db
  etcd-rescue apply --disk auto --strategy restore --from LABEL=BACKUP:/etcd-main --yes
To apply a plan that `plan --out plan.json` has saved, run `etcd-rescue apply plan.json`.)",
                               .declare = Own<ApplyCommand>};

}  // namespace rescue::cli
