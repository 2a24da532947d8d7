// Signals that would end the process wait while one of these lives, and arrive when the last one
// has gone. Whoever opens what must not stay open (a disk) holds one.
#pragma once

namespace rescue {

class SignalsWait {
 public:
  SignalsWait();
  ~SignalsWait();
  SignalsWait(const SignalsWait&) = delete;
  SignalsWait& operator=(const SignalsWait&) = delete;

  // They wait until the process ends by itself, and its exit code says what became of the data.
  static void UntilTheEnd();
  // One has come and waits. Never for a caller that handles signals itself.
  static bool HasCome();
  // So what goes on is to end soon. Never after UntilTheEnd.
  static bool AskToEnd();
};

}  // namespace rescue
