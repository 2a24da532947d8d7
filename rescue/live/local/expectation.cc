#include "rescue/live/local/expectation.h"

#include <filesystem>
#include <thread>

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/live/local/container_state.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/process_state.h"
#include "rescue/live/local/run_program.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/repair/datadir/rejoin_marker.h"

namespace rescue::live {
namespace {

constexpr std::chrono::milliseconds kBetweenLooks{500};

std::unexpected<Error> NotAsExpected(std::string message, const Prose& cure) {
  return Fail(ErrorKind::kOther, "not-as-expected", std::move(message),
              Offer("do not go on with the next step: {}, and run this command again", cure));
}

// Returns why a supervisor is going to start etcd, or an empty string.
std::string FindPendingStart(const datadir::Target& target) {
  if (!target.node) return {};
  const node::Layout& layout = target.node->layout;
  if (datadir::StartsPod(target)) return "kubelet still has its manifest /" + layout.manifest;
  if (ReadContainerState(*MachineFiles(), layout).is_restarting) {
    return "Docker keeps restarting it";
  }
  const node::Node& host = target.places.host;
  if (host.supervisor() != node::Supervisor::kSystemd) return {};
  const std::string state(Trimmed(host::OutputOf({"systemctl", "is-active", host.unit.value})));
  const bool is_up = state == "active" || state == "activating";
  return is_up ? fmt::format("the unit {} is {}", host.unit.value, state) : "";
}

Status CheckStopped(const datadir::Target& target) {
  const causes::Process process = FindProcess(target).observed;
  const std::string reason = process.is_running ? "it is running" : FindPendingStart(target);
  if (reason.empty()) return {};
  const Prose stop = node::StopCommand(target.places.host).InProse();
  return NotAsExpected(
      fmt::format("etcd is not stopped on {}: {}", Printable(target.name, 400), reason),
      stop.empty() ? "stop etcd" : Offer("stop etcd (usually: {})", stop));
}

Status CheckDirectory(Expectation expectation, const std::string& directory, bool is_named) {
  auto target = OpenDirectory(directory, {});
  if (!target && IsNotFound(target.error())) {
    datadir::Target missing = DescribeMissingDirectory(directory);
    // A mistyped path must not count as a confirmation.
    const node::Layout& layout = missing.node->layout;
    if (is_named && !layout.etcd && layout.host.kind->data_directory.empty()) {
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

// What an expectation covers.
struct Scope {
  std::vector<std::string> directories;  // besides the one that was named
  std::vector<std::string> unused;       // data that no etcd reads
  std::string gap;                       // why a directory may be missing
};

Result<Scope> ScopeOfMachine(Expectation expectation, std::chrono::seconds patience) {
  ASSIGN_OR_RETURN(const node::Inventory inventory,
                   SearchMachine({expectation != Expectation::kStopped, patience}));
  Scope scope{inventory.All(), inventory.UnusedData(), inventory.FindGap()};
  const auto root = MachineFiles();
  // The etcd of an application's pod is not the node's own.
  std::erase_if(scope.directories, [&](const std::string& directory) {
    return node::PodOfDirectory(*root, directory.substr(1)).has_value();
  });
  return scope;
}

// The operator may have named a directory above or below the one that etcd uses, or a former one.
Scope ScopeOfDirectory(Expectation expectation, const std::string& directory) {
  const datadir::Target named = DescribeMissingDirectory(directory);
  const std::string path = datadir::RealPathOf(named);
  const auto root = MachineFiles();
  node::Inventory inventory =
      node::TakeInventory(*root, {node::RunningEtcds(), node::FindLockedDirectories()});
  std::erase_if(inventory.entries, [&](const node::DataDirectory& entry) {
    // Whether etcd runs can be seen without its storage.
    if (entry.role == node::Role::kNotMounted && expectation == Expectation::kStopped) return true;
    return !node::AreNested(entry.path(), path) &&
           !node::AreNested(entry.layout.data_directory, named.node->layout.data_directory);
  });
  Scope scope{inventory.All(), {}, inventory.FindGap()};
  const std::string& instead = named.node->layout.instead;
  if (!instead.empty()) scope.directories.push_back("/" + instead);
  for (const node::DataDirectory& near : node::FindDataAround(*root, path.substr(1))) {
    const bool is_live_below = near.role == node::Role::kUnknown && node::After(near.path(), path);
    (is_live_below ? scope.directories : scope.unused).push_back(near.path());
  }
  return scope;
}

Result<Scope> Check(Expectation expectation, const std::string& directory,
                    std::chrono::seconds patience) {
  ASSIGN_OR_RETURN(Scope scope, directory.empty() ? ScopeOfMachine(expectation, patience)
                                                  : ScopeOfDirectory(expectation, directory));
  for (const std::string& other : scope.directories) {
    RETURN_IF_ERROR(CheckDirectory(expectation, other, /*is_named=*/false));
  }
  if (!directory.empty())
    RETURN_IF_ERROR(CheckDirectory(expectation, directory, /*is_named=*/true));
  return scope;
}

// A copy of `directory` is a safeguard only if etcd uses no other one on this machine.
Result<std::string> ConfirmNoOtherData(const std::string& directory,
                                       std::chrono::seconds patience) {
  if (directory.empty()) {
    return Fail(ErrorKind::kUsage, "no-target", "--expect no-other-data needs a data directory");
  }
  ASSIGN_OR_RETURN(const Scope scope, ScopeOfMachine(Expectation::kNoOtherData, patience));
  if (!scope.gap.empty()) {
    return NotAsExpected("cannot confirm where etcd has its data: " + scope.gap, "correct that");
  }
  for (const std::string& other : scope.directories) {
    std::error_code error;
    if (std::filesystem::equivalent(other, directory, error) ||
        !Exists(*MachineFiles(), JoinPath(other, "member").substr(1)).value_or(true)) {
      continue;
    }
    return NotAsExpected(fmt::format("etcd on this machine has data in {}", Printable(other, 400)),
                         fmt::format("put that path in place of {}", Printable(directory, 400)));
  }
  return fmt::format("Confirmed: etcd has no data outside {}.", Printable(directory, 400));
}

// A copy onto a full disk leaves the directories, with files that are missing or empty.
bool HasContent(const std::string& directory) {
  const auto data = RealFileSystem::OpenRoot(directory);
  if (!data) return true;
  for (const char* const part : {"member/snap", "member/wal", "snap", "wal"}) {
    for (const DirectoryEntry& entry : node::EntriesOf(**data, part)) {
      const auto file = (*data)->Stat(JoinPath(part, entry.name));
      if (!file || file->size > 0) return true;
    }
  }
  return false;
}

}  // namespace

Result<std::string> ConfirmExpectation(Expectation expectation, const std::string& directory,
                                       std::chrono::seconds patience) {
  if (expectation == Expectation::kNoOtherData) return ConfirmNoOtherData(directory, patience);
  const auto deadline = std::chrono::steady_clock::now() + patience;
  Result<Scope> scope;
  // Only a running etcd may change by itself.
  while (!(scope = Check(Expectation::kStopped, directory, patience))) {
    const bool may_change = scope.error().code == "not-as-expected";
    if (!may_change || std::chrono::steady_clock::now() > deadline) return Fail(scope.error());
    std::this_thread::sleep_for(kBetweenLooks);
  }
  if (expectation != Expectation::kStopped) scope = Check(expectation, directory, patience);
  if (!scope) return Fail(scope.error());
  if (!scope->gap.empty()) {
    return NotAsExpected(
        "cannot confirm the state of etcd: " + scope->gap,
        directory.empty() ? "correct that or specify etcd's data directory" : "correct that");
  }
  if (expectation == Expectation::kStopped) return "Confirmed: etcd is stopped.";
  std::string text = "Confirmed: etcd is stopped, and has no data.";
  std::erase_if(scope->unused, std::not_fn(HasContent));
  if (scope->unused.empty()) return text;
  return fmt::format("{} Data that it does not use is in {}.", text,
                     Printable(fmt::to_string(fmt::join(scope->unused, ", ")), 400));
}

}  // namespace rescue::live
