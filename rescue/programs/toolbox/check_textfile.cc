#include "rescue/programs/toolbox/check_textfile.h"

#include <fcntl.h>
#include <sys/wait.h>

#include <csignal>

#include "rescue/common/base/whole_file.h"

namespace rescue::cli {
namespace {

Status ReplaceTextfile(const std::string& path, std::string_view metrics) {
  // node_exporter runs as another user, and may be reading it at this moment.
  Status written = WriteWhole(path, AsBytes(metrics), /*replace=*/true, 0644);
  if (!written) (void)::unlink(path.c_str());
  return written;
}

}  // namespace

CheckTextfile::CheckTextfile(std::string path, const std::string& on_failure)
    : path_(std::move(path)) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return;
  const UniqueFd from_check(ends[0]);
  to_watcher_ = UniqueFd(ends[1]);
  watcher_ = ::fork();
  if (watcher_ != 0) return;
  // These signals go to the whole process group or service.
  for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM}) (void)std::signal(signal, SIG_IGN);
  to_watcher_ = {};
  std::array<std::byte, 1> done{};
  if (ReadFrom(from_check.get(), done) != 1) (void)ReplaceTextfile(path_, on_failure);
  ::_exit(0);
}

CheckTextfile::~CheckTextfile() {
  to_watcher_ = {};
  if (watcher_ > 0) (void)::waitpid(watcher_, nullptr, 0);
}

Status CheckTextfile::Write(std::string_view metrics) {
  Status written = ReplaceTextfile(path_, metrics);
  if (watcher_ > 0) (void)WriteTo(to_watcher_.get(), AsBytes("."));
  return written;
}

}  // namespace rescue::cli
