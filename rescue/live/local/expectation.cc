#include "rescue/live/local/expectation.h"

#include <filesystem>
#include <thread>

#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/live/local/container_state.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/process_state.h"
#include "rescue/live/local/run_program.h"

namespace rescue::live {
namespace {

constexpr std::chrono::milliseconds kBetweenLooks{500};

std::unexpected<Error> NotAsExpected(std::string message, std::string_view cure) {
  return Fail(ErrorKind::kOther, "not-as-expected", std::move(message),
              fmt::format("do not go on with the next step: {}, and run this command again", cure));
}

// Returns why a supervisor is going to start etcd, or an empty string.
std::string FindPendingStart(const datadir::Target& target) {
  if (!target.node) return {};
  const node::Layout& layout = target.node->layout;
  if (datadir::StartsPod(target)) return "kubelet still has its manifest /" + layout.manifest;
  if (ReadContainerState(*MachineFiles(), layout).is_restarting) {
    return "Docker keeps restarting it";
  }
  const node::NodeKind& kind = *target.places.kind;
  if (kind.supervisor != node::Supervisor::kSystemd) return {};
  const std::string state(
      Trimmed(host::OutputOf({"systemctl", "is-active", std::string(kind.unit)})));
  const bool is_up = state == "active" || state == "activating";
  return is_up ? fmt::format("the unit {} is {}", kind.unit, state) : "";
}

Status CheckStopped(const datadir::Target& target) {
  const causes::Process process = FindProcess(target).observed;
  const std::string reason = process.is_running ? "it is running" : FindPendingStart(target);
  if (reason.empty()) return {};
  const std::string_view stop = target.places.kind->procedures.stop;
  return NotAsExpected(
      fmt::format("etcd is not stopped on {}: {}", Printable(target.name, 400), reason),
      stop.empty() ? "stop etcd" : fmt::format("stop etcd (usually: {})", stop));
}

Status CheckDirectory(Expectation expectation, const std::string& directory, bool is_named) {
  auto target = OpenDirectory(directory, {});
  if (!target && IsNotFound(target.error())) {
    datadir::Target missing = DescribeMissingDirectory(directory);
    // A mistyped path must not count as a confirmation.
    const node::Layout& layout = missing.node->layout;
    if (is_named && !layout.etcd && layout.kind->data_directory.empty()) {
      return Fail(target.error());
    }
    return CheckStopped(missing);
  }
  if (!target && target.error().code == "deleted-files") {
    return NotAsExpected("etcd is still running on files that were deleted", "stop etcd");
  }
  if (!target) return Fail(target.error());
  RETURN_IF_ERROR(CheckStopped(*target));
  ASSIGN_OR_RETURN(const bool has_data, Exists(*target->data, "member"));
  if (expectation == Expectation::kStopped || !has_data) return {};
  return NotAsExpected(
      fmt::format("{} still has etcd's data, with which it could form a second cluster",
                  Printable(directory, 400)),
      "move that directory to a name that ends with .old");
}

// The etcd of an application's pod is not the node's own.
Result<std::vector<std::string>> FindOwnDirectories() {
  ASSIGN_OR_RETURN(const node::DataSearch search, SearchMachine());
  std::vector<std::string> directories = search.All();
  const auto root = MachineFiles();
  std::erase_if(directories, [&](const std::string& directory) {
    return node::PodOfDirectory(*root, directory.substr(1)).has_value();
  });
  return directories;
}

Status Check(Expectation expectation, const std::string& directory) {
  if (!directory.empty()) return CheckDirectory(expectation, directory, /*is_named=*/true);
  ASSIGN_OR_RETURN(const auto directories, FindOwnDirectories());
  for (const std::string& own : directories) {
    RETURN_IF_ERROR(CheckDirectory(expectation, own, /*is_named=*/false));
  }
  return {};
}

}  // namespace

Result<std::string> ConfirmExpectation(Expectation expectation, const std::string& directory,
                                       std::chrono::seconds patience) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  // Only a running etcd may change by itself.
  for (Status stopped; !(stopped = Check(Expectation::kStopped, directory));) {
    const bool may_change = stopped.error().code == "not-as-expected";
    if (!may_change || std::chrono::steady_clock::now() > deadline) return Fail(stopped.error());
    std::this_thread::sleep_for(kBetweenLooks);
  }
  if (expectation == Expectation::kStopped) return "Confirmed: etcd is stopped.";
  RETURN_IF_ERROR(Check(expectation, directory));
  const auto search = directory.empty() ? SearchMachine() : node::DataSearch();
  const bool has_gap = search && !search->scan.stopped_at.empty();
  return "Confirmed: etcd is stopped, and has no data." +
         (has_gap ? " The search for other data stopped in " +
                        Printable(search->scan.stopped_at.front(), 200) + "."
                  : "");
}

}  // namespace rescue::live
