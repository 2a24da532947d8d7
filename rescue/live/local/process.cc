#include "rescue/live/local/process.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <ctime>
#include <thread>

#include "rescue/common/base/holders.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::host {

Process::Process(pid_t id) : id_(id) {
  if (id == 0) return;
  status_ = UniqueFd(::open(fmt::format("/proc/{}/stat", id).c_str(), O_RDONLY | O_CLOEXEC));
  if (!status_) open_error_ = errno;
  program_ = ProgramOf(id);
  name_ = ProcessName(id);
}

bool Process::HasExited() const {
  constexpr std::size_t kThreadsAfterName = 17;
  if (!status_) return id_ == 0 || open_error_ == ENOENT || open_error_ == ESRCH;
  std::array<char, 1024> buffer{};
  if (::pread(status_.get(), buffer.data(), buffer.size() - 1, 0) < 0) return errno == ESRCH;
  const std::string line = buffer.data();
  const auto fields = WordsOf(line.substr(line.rfind(')') + 1));
  // A zombie keeps its files and locks until its other threads have exited too.
  return fields.size() > kThreadsAfterName && fields[0] == "Z" && fields[kThreadsAfterName] == "1";
}

bool Process::WaitForExit(std::chrono::milliseconds time) const {
  const auto deadline = std::chrono::steady_clock::now() + time;
  while (!HasExited()) {
    if (std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return true;
}

// IDs are handed out in turn, so this one is not reused between the check and the signal.
Status Process::Kill() const {
  if (HasExited()) return {};
  if (!status_) return FailErrno("kill", name_, open_error_);
  if (::kill(id_, SIGKILL) == 0 || errno == ESRCH) return {};
  return FailErrno("kill", name_, errno);
}

std::vector<pid_t> ProcessesNamed(std::string_view name) {
  std::vector<pid_t> found;
  for (const auto& entry : EntriesOf("/proc")) {
    const std::string number = entry.path().filename();
    if (number.find_first_not_of("0123456789") != std::string::npos) continue;
    const auto process = static_cast<pid_t>(std::stol(number));
    if (ProgramOf(process) == name) found.push_back(process);
  }
  return found;
}

// The start time is field 22 of proc_pid_stat(5), in clock ticks since boot.
std::optional<std::chrono::milliseconds> AgeOf(pid_t process) {
  constexpr std::size_t kStartAfterName = 19;
  const std::string line = FirstLine(fmt::format("/proc/{}/stat", process));
  const auto fields = WordsOf(line.substr(line.rfind(')') + 1));
  timespec now{};
  if (fields.size() <= kStartAfterName || ::clock_gettime(CLOCK_BOOTTIME, &now) != 0) return {};
  const auto ticks = std::strtoll(fields[kStartAfterName].c_str(), nullptr, 10);
  return std::chrono::milliseconds(now.tv_sec * 1000 + now.tv_nsec / 1'000'000 -
                                   ticks * 1000 / ::sysconf(_SC_CLK_TCK));
}

std::vector<OpenFile> OpenFilesOf(pid_t process) {
  std::vector<OpenFile> files;
  // The listing of a process that exits meanwhile fails part-way.
  std::error_code error;
  for (auto entry = EntriesOf(fmt::format("/proc/{}/fd", process));
       entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    struct stat status{};
    if (::stat(entry->path().c_str(), &status) != 0 || !S_ISREG(status.st_mode)) continue;
    files.push_back(
        {std::filesystem::read_symlink(entry->path(), error), status.st_dev, status.st_ino});
  }
  return files;
}

}  // namespace rescue::host
