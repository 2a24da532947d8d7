#include "rescue/common/base/signals_wait.h"

#include <csignal>

namespace rescue {
namespace {

// Of the thread that does the work.
thread_local struct {
  int holders = 0;
  bool until_the_end = false;
  sigset_t ours{};  // the signals that wait because of us
} t_waiting;

void AddHolder() {
  if (t_waiting.holders++ > 0) return;
  sigset_t before{};
  (void)::pthread_sigmask(SIG_BLOCK, nullptr, &before);
  (void)::sigemptyset(&t_waiting.ours);
  for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGALRM, SIGUSR1, SIGUSR2, SIGXCPU}) {
    // What is ignored (nohup) would wait like the others once it is blocked.
    struct sigaction action{};
    (void)::sigaction(signal, nullptr, &action);
    if (action.sa_handler == SIG_IGN || ::sigismember(&before, signal) == 1) continue;
    (void)::sigaddset(&t_waiting.ours, signal);
  }
  (void)::pthread_sigmask(SIG_BLOCK, &t_waiting.ours, nullptr);
}

}  // namespace

SignalsWait::SignalsWait() { AddHolder(); }

SignalsWait::~SignalsWait() {
  if (--t_waiting.holders > 0) return;
  (void)::pthread_sigmask(SIG_UNBLOCK, &t_waiting.ours, nullptr);
}

void SignalsWait::UntilTheEnd() {
  if (!std::exchange(t_waiting.until_the_end, true)) AddHolder();
}

bool SignalsWait::AskToEnd() { return !t_waiting.until_the_end && HasCome(); }

bool SignalsWait::HasCome() {
  sigset_t waiting{};
  if (t_waiting.holders == 0) return false;
  (void)::sigpending(&waiting);
  (void)::sigandset(&waiting, &waiting, &t_waiting.ours);
  return ::sigisemptyset(&waiting) == 0;
}

}  // namespace rescue
