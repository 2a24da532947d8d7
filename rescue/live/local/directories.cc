#include "rescue/live/local/directories.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/live/local/disk_scan.h"
#include "rescue/live/local/remote_mounts.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/live/local/unlinked_files.h"
#include "rescue/repair/datadir/kind_for_data.h"

namespace rescue::live {
namespace {

// A container has the node's root in /host, and its own files are of no interest.
node::DiskScan ScanOnce() {
  static const node::DiskScan kScan =
      ScanForData(MachineFiles()->Stat("host/var/lib") ? "/host" : "", host::RemoteMountPoints());
  return kScan;
}

// The node's files may name a directory by a link.
std::vector<std::string> WithoutAliases(std::vector<std::string> directories) {
  std::vector<std::string> distinct;
  for (std::string& directory : directories) {
    const auto is_same = [&](const std::string& other) {
      std::error_code error;
      return std::filesystem::equivalent(directory, other, error);
    };
    if (std::ranges::none_of(distinct, is_same)) distinct.push_back(std::move(directory));
  }
  return distinct;
}

}  // namespace

Result<datadir::Target> OpenDirectory(const std::string& data_directory,
                                      const std::string& journal_directory,
                                      const std::string& log_directory) {
  RETURN_IF_ERROR(host::RefuseDeadMount(data_directory));
  std::error_code error;
  const std::string real_path = std::filesystem::canonical(data_directory, error);
  if (!error) RETURN_IF_ERROR(RefuseDeleted(real_path));
  return datadir::OpenDirectory(data_directory, journal_directory, log_directory,
                                node::RunningEtcds());
}

datadir::Target DescribeMissingDirectory(const std::string& data_directory) {
  datadir::Target target;
  target.name = data_directory;
  target.argument = ShellWord(data_directory);
  std::error_code error;
  node::Layout& layout = target.node.emplace().layout;
  layout = node::LayoutOnMachine(*MachineFiles(),
                                 std::filesystem::absolute(data_directory, error).string());
  target.places.kind = &datadir::KindOnMachine(layout, *layout.kind);
  return target;
}

Result<node::DataSearch> SearchMachine() {
  const auto files = MachineFiles();
  const WatchedView watched(*files);
  const std::vector<node::Running> running = node::RunningEtcds();
  node::DataSearch search =
      node::SearchForData(watched, {running, node::FindLockedDirectories(), ScanOnce});
  search.in_use = WithoutAliases(std::move(search.in_use));
  const Status read = watched.WasRead();
  const bool was_denied = (!read && read.error().code == "permission") ||
                          (search.scan.lacks_permission && ::geteuid() != 0);
  if (!was_denied || !search.with_data().empty()) return search;
  // Whoever forgot sudo has lost nothing.
  return Fail(ErrorKind::kUsage, "permission",
              "cannot search for etcd's data directory: permission denied for some of the possible "
              "locations",
              "run the command as root, for example with sudo");
}

std::vector<std::string> DirectoriesWithData() {
  const auto search = SearchMachine();
  return search ? search->with_data() : std::vector<std::string>();
}

}  // namespace rescue::live
