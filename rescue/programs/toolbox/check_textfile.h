// The file of `check --textfile`. However the check ends, the file does not keep reporting the
// last successful one.
#pragma once

#include <sys/types.h>

#include "rescue/common/base/unique_fd.h"

namespace rescue::cli {

class CheckTextfile {
 public:
  // Starts a process that writes `on_failure` if this one crashes or is killed before Write. Call
  // it before starting any thread.
  CheckTextfile(std::string path, const std::string& on_failure);
  ~CheckTextfile();
  CheckTextfile(const CheckTextfile&) = delete;
  CheckTextfile& operator=(const CheckTextfile&) = delete;

  // Replaces the file atomically. If that fails, as on a full disk, the old file is removed.
  Status Write(std::string_view metrics);

 private:
  std::string path_;
  UniqueFd to_watcher_;
  pid_t watcher_ = -1;
};

}  // namespace rescue::cli
