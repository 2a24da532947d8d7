#include "rescue/unlock/secret/reminder.h"

#include <fcntl.h>
#include <linux/kd.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

namespace rescue::secret {

std::optional<std::chrono::seconds> ReminderPause(std::chrono::seconds age) {
  if (age >= std::chrono::hours(1)) return std::nullopt;
  return std::clamp(age / 20, std::chrono::seconds(5), std::chrono::seconds(60));
}

bool Reminder::IsDue() {
  const auto now = std::chrono::steady_clock::now();
  const auto pause =
      ReminderPause(std::chrono::duration_cast<std::chrono::seconds>(shown_ - began_));
  if (!pause || now < shown_ + *pause) return false;
  shown_ = now;
  return true;
}

bool IsDetachable(int terminal) {
  char keyboard = 0;  // only a virtual console has one
  return ::isatty(terminal) == 1 && ::ioctl(terminal, KDGKBTYPE, &keyboard) != 0;
}

void Remind(int terminal, std::string_view text) {
  constexpr int kStalledMilliseconds = 500;
  if (!IsDetachable(terminal)) return;
  const int flags = ::fcntl(terminal, F_GETFL);
  (void)::fcntl(terminal, F_SETFL, flags | O_NONBLOCK);
  pollfd output{terminal, POLLOUT, 0};
  while (!text.empty() && ::poll(&output, 1, kStalledMilliseconds) == 1) {
    const ssize_t put = ::write(terminal, text.data(), text.size());
    if (put <= 0) break;
    text.remove_prefix(static_cast<std::size_t>(put));
  }
  (void)::fcntl(terminal, F_SETFL, flags);
}

}  // namespace rescue::secret
