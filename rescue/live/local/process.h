// A handle on one process, which is not confused with a later process that has the same ID.
#pragma once

#include <sys/types.h>

#include <chrono>

#include "rescue/common/base/base.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::host {

class Process {
 public:
  Process() = default;  // no process, with the ID 0
  explicit Process(pid_t id);

  pid_t id() const { return id_; }
  // "process 812 (etcd)"
  const std::string& name() const { return name_; }
  bool IsNamed(std::string_view program) const { return id_ != 0 && program_ == program; }

  // Returns whether the process has exited, after waiting at most this long.
  bool WaitForExit(std::chrono::milliseconds time) const;
  // Sends SIGKILL. It is no error if the process has exited already.
  Status Kill() const;

 private:
  bool HasExited() const;

  pid_t id_ = 0;
  UniqueFd status_;     // /proc/ID/stat, which cannot be read once this very process is gone
  int open_error_ = 0;  // the errno, if that could not be opened
  std::string program_;
  std::string name_;
};

// Returns the processes whose program has this name, which the kernel cuts at 15 letters.
std::vector<pid_t> ProcessesNamed(std::string_view name);

// Returns how long the process has been running, or nullopt if it is gone.
std::optional<std::chrono::milliseconds> AgeOf(pid_t process);

struct OpenFile {
  std::string path;  // as the process sees it
  dev_t device = 0;
  ino_t inode = 0;
};
// Returns the regular files that the process has open.
std::vector<OpenFile> OpenFilesOf(pid_t process);

}  // namespace rescue::host
