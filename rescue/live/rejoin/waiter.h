// Paces a retry loop, tells the operator what it waits for, and gives up without progress.
#pragma once

#include "rescue/live/rejoin/request.h"

namespace rescue::rejoin {

class Waiter {
 public:
  // `progress` must outlive this object.
  Waiter(const Progress& progress, std::chrono::seconds timeout)
      : progress_(progress), timeout_(timeout) {}

  void Say(const std::string& line) const { progress_(line); }
  // Begins a new step, or notes that the current one has advanced.
  void Restart() { began_ = Clock::now(); }
  // Sleeps briefly. Error "rejoin-timeout" (kOther) once the time since Restart is over; a `limit`
  // shortens that time.
  Status Wait(const std::string& reason, std::optional<std::chrono::seconds> limit = {});

 private:
  using Clock = std::chrono::steady_clock;

  const Progress& progress_;
  std::chrono::seconds timeout_;
  Clock::time_point began_ = Clock::now();
  Clock::time_point said_at_ = Clock::now();
  std::string said_;
};

}  // namespace rescue::rejoin
