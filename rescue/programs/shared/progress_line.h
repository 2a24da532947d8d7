// Shows the current Activity in one line of standard error, once a command has run for two seconds.
#pragma once

#include <mutex>
#include <thread>

#include "rescue/common/base/activity.h"

namespace rescue::cli {

// "checking the database [######..............] 31%, 18 s left", in at most `width` columns. Without
// a total, it shows the time so far.
std::string FormatProgress(const ActivityState& state, std::size_t width);

// There is at most one. It does nothing unless standard error is a terminal.
class ProgressLine {
 public:
  ProgressLine();
  ~ProgressLine();
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  static bool IsEnabled();
  // Erases the line, and keeps it away for as long as the lock is held.
  static std::unique_lock<std::mutex> Hide();

 private:
  std::jthread thread_;  // The line goes on while the work waits for a disk.
};

}  // namespace rescue::cli
