#include "rescue/live/local/unlinked_files.h"

#include <filesystem>

#include "rescue/advice/node/kinds.h"
#include "rescue/common/base/holders.h"
#include "rescue/common/base/step_list.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/live/local/process.h"
#include "rescue/live/local/running_etcds.h"

namespace rescue::live {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kGone = " (deleted)";  // as the kernel marks them

struct OpenFile {
  std::string path;  // where it was
  std::string open;  // "/proc/812/fd/9"
};

// Of the member's own: an etcd also deletes files that it no longer needs.
std::vector<OpenFile> DeletedFiles(pid_t process, const std::string& directory) {
  std::vector<OpenFile> files;
  std::error_code error;
  for (auto entry = host::EntriesOf(fmt::format("/proc/{}/fd", process));
       entry != fs::directory_iterator(); entry.increment(error)) {
    std::string opened = fs::read_symlink(entry->path(), error);
    const std::size_t member = opened.rfind("/member/");
    if (!opened.ends_with(kGone) || member == std::string::npos) continue;
    opened.resize(opened.size() - kGone.size());
    const std::string name = opened.substr(member + 1);
    if (name != etcd::kBackendPath && ParentPath(name) != etcd::kLogDirectory) continue;
    // Deleting a mount point detaches its mount, such as one for systemd's ReadWritePaths=. The
    // paths of its files then begin at the mount.
    if (member == 0) opened.insert(0, node::ArgumentsOf(process).data_dir);
    // A container may have this directory at another path, and another directory at this path.
    std::string path = JoinPath(directory, name);
    if (node::IsSamePlace(process, opened, path) && !fs::exists(path, error)) {
      files.push_back({std::move(path), entry->path()});
    }
  }
  return files;
}

}  // namespace

Status RefuseDeleted(const std::string& directory) {
  std::set<std::string_view> programs;
  for (const node::NodeKind& kind : node::NodeKinds()) programs.insert(kind.program);
  for (const std::string_view program : programs) {
    for (const pid_t process : host::ProcessesNamed(program)) {
      const auto files = DeletedFiles(process, directory);
      const bool has_backend = std::ranges::any_of(
          files, [](const OpenFile& file) { return file.path.ends_with(etcd::kBackendPath); });
      if (!has_backend) continue;
      // It stands still while they are copied.
      std::string save = fmt::format("kill -STOP {}", process);
      for (const OpenFile& file : files) {
        const std::string path = ShellWord(file.path);
        save += fmt::format(" && mkdir -p {} && cp --preserve=all {} {}",
                            ShellWord(ParentPath(file.path)), file.open, path);
      }
      const Steps steps = {{.sentence = "copy the open files back, then let etcd restart",
                            .command = fmt::format("{} && kill -9 {}", save, process),
                            .action = Action::kRestart}};
      return WithSteps(
          Fail(ErrorKind::kRefused, "deleted-files",
               fmt::format("cannot open {}: {} was deleted, and the only remaining copy is held "
                           "open by {}: do not stop that process",
                           directory, etcd::kBackendPath, host::ProcessName(process)),
               InOneLine(steps)),
          steps);
    }
  }
  return {};
}

}  // namespace rescue::live
