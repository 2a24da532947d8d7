#include "rescue/live/rejoin/waiter.h"

#include <thread>

namespace rescue::rejoin {
namespace {

constexpr std::chrono::milliseconds kShortPause{60};
constexpr std::chrono::milliseconds kLongPause{250};  // after the first second
constexpr std::chrono::seconds kBetweenLines{3};
constexpr std::chrono::seconds kBetweenRepeats{60};

}  // namespace

Status Waiter::Wait(const std::string& reason, std::optional<std::chrono::seconds> limit) {
  const auto now = Clock::now();
  const std::chrono::seconds timeout = std::min(timeout_, limit.value_or(timeout_));
  if (now - began_ > timeout) {
    return Fail(ErrorKind::kOther, "rejoin-timeout",
                fmt::format("rejoin: no progress for {} s: {}", timeout.count(), reason),
                "fix the cause, then run the same command again to continue");
  }
  if (now - said_at_ >= (reason == said_ ? kBetweenRepeats : kBetweenLines)) {
    Say("  " + reason);
    said_ = reason;
    said_at_ = now;
  }
  std::this_thread::sleep_for(now - began_ < std::chrono::seconds(1) ? kShortPause : kLongPause);
  return {};
}

}  // namespace rescue::rejoin
