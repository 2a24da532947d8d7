// What the process is busy with. A library keeps an Activity during work that may take long, and an
// interface shows the current one. Nothing here prints, and no decision depends on it.
#pragma once

#include <atomic>

#include "rescue/common/base/base.h"

namespace rescue {

struct ActivityState {
  std::string_view name;
  std::chrono::milliseconds elapsed{};
  std::uint64_t done = 0;
  std::uint64_t total = 0;  // 0 if the amount of work is not known

  // At the rate so far; nullopt while it is too early to tell.
  std::optional<std::uint64_t> SecondsLeft() const;
};

class Activity {
 public:
  // While the newest activity has this name, the terminal belongs to a prompt.
  static constexpr std::string_view kPrompt = "waiting for input";

  // `name` is a constant, such as "reading the WAL". `total` may have any unit.
  explicit Activity(std::string_view name, std::uint64_t total = 0);
  ~Activity();
  Activity(const Activity&) = delete;
  Activity& operator=(const Activity&) = delete;

  // Any thread may call these.
  void Advance(std::uint64_t amount = 1) { done_.fetch_add(amount, std::memory_order_relaxed); }
  void Reach(std::uint64_t done) { done_.store(done, std::memory_order_relaxed); }

  // Returns the oldest activity that has a total, because it includes the newer ones, or else the
  // newest activity. Returns nullopt if there is none, and during a prompt.
  static std::optional<ActivityState> Current();
  // `clear` is called whenever Current() becomes nullopt, before the calling thread goes on.
  static void OnIdle(void (*clear)());

 private:
  const std::string_view name_;
  const std::uint64_t total_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::atomic<std::uint64_t> done_ = 0;
};

}  // namespace rescue
