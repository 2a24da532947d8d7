#include "rescue/live/local/directories.h"

#include <filesystem>

#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/live/local/running_etcds.h"
#include "rescue/live/local/unlinked_files.h"

namespace rescue::live {

Result<datadir::Target> OpenDirectory(const std::string& data_directory,
                                      const std::string& journal_directory,
                                      const std::string& log_directory) {
  std::error_code error;
  const std::string real_path = std::filesystem::canonical(data_directory, error);
  if (!error) RETURN_IF_ERROR(RefuseDeleted(real_path));
  return datadir::OpenDirectory(data_directory, journal_directory, log_directory,
                                node::RunningEtcds());
}

Result<std::vector<std::string>> LocalDataDirectories() {
  const auto files = MachineFiles();
  const WatchedView watched(*files);
  auto found = node::FindDataDirectories(watched, node::RunningEtcds());
  const Status read = watched.WasRead();
  if (read || read.error().code != "permission" || (found && !found->empty())) return found;
  // Whoever forgot sudo has lost nothing.
  return Fail(ErrorKind::kUsage, "permission",
              "cannot search for etcd's data directory: permission denied for some of the possible "
              "locations",
              read.error().hint);
}

std::string FindMissingDirectory() {
  const auto present = LocalDataDirectories();
  if (present ? !present->empty() : present.error().code != "no-data-directory") return {};
  const auto place = node::FindPlaceForData(*MachineFiles());
  return place ? "/" + place->data_directory : "";
}

std::vector<std::string> FindAllDirectories() {
  auto directories = LocalDataDirectories().value_or(std::vector<std::string>());
  const auto add = [&](std::string path) {
    if (!path.empty() && !std::ranges::contains(directories, path))
      directories.push_back(std::move(path));
  };
  const auto files = MachineFiles();
  for (const std::string& path : node::FindPodDataDirectories(*files)) add("/" + path);
  std::ranges::for_each(node::FindEmptiedDirectories(*files), add);
  if (directories.empty()) add(FindMissingDirectory());
  return directories;
}

}  // namespace rescue::live
