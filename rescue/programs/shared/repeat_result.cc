#include "rescue/programs/shared/repeat_result.h"

#include <fcntl.h>
#include <poll.h>
#include <termios.h>

#include <csignal>

#include "rescue/common/base/signals_wait.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/repair/report/report.h"
#include "rescue/unlock/secret/reminder.h"

namespace rescue::cli {
namespace {

struct ResultConsole {
  std::string device;
  UniqueFd fd;

  void Open() { fd = UniqueFd(::open(device.c_str(), O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC)); }

  // Returns whether a line was entered. It is not read, because it may be a secret that came late.
  bool DiscardInput() {
    pollfd input{fd.get(), POLLIN, 0};
    (void)::poll(&input, 1, 0);
    if (!fd || (input.revents & (POLLHUP | POLLERR)) != 0) {
      Open();
      return false;
    }
    return input.revents != 0 && ::tcflush(fd.get(), TCIFLUSH) == 0;
  }
};

bool AwaitEndingSignal() {
  sigset_t ending;
  sigemptyset(&ending);
  for (const int number : {SIGTERM, SIGINT}) sigaddset(&ending, number);
  const timespec half_second{0, 500'000'000};
  return ::sigtimedwait(&ending, nullptr, &half_second) > 0;
}

}  // namespace

void RepeatResult(const std::vector<std::string>& consoles, const std::vector<std::string>& lines) {
  std::vector<ResultConsole> detachable;
  for (const std::string& device : consoles) {
    ResultConsole console{device, {}};
    console.Open();
    if (secret::IsDetachable(console.fd.get())) detachable.push_back(std::move(console));
  }
  if (detachable.empty()) return;
  SignalsWait::UntilTheEnd();
  const std::string text = "\n" + report::Joined(lines);
  secret::Reminder reminder;
  while (!AwaitEndingSignal()) {
    const bool is_due = reminder.IsDue();
    for (ResultConsole& console : detachable) {
      if (console.DiscardInput() || is_due) secret::Remind(console.fd.get(), text);
    }
  }
}

}  // namespace rescue::cli
