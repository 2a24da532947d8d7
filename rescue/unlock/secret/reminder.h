// A terminal that connects to a serial console shows nothing of what was printed before, and the
// machine cannot notice the connection. So text that waits for a person is repeated.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::secret {

// Returns the pause before the next repetition of text that has waited for `age`. The pauses grow,
// and end after an hour, because clouds keep a log of the console.
std::optional<std::chrono::seconds> ReminderPause(std::chrono::seconds age);

class Reminder {
 public:
  // Returns true once for each repetition.
  bool IsDue();

 private:
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point shown_ = began_;
};

// Whether this is a terminal other than the machine's own screen, which keeps its text.
bool IsDetachable(int terminal);
// Writes as much as a detachable terminal takes. One that nobody reads does not block the caller.
void Remind(int terminal, std::string_view text);

}  // namespace rescue::secret
