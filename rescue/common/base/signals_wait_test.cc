#include "rescue/common/base/signals_wait.h"

#include <sys/wait.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <csignal>

namespace rescue {
namespace {

// How a process ends that does this: its exit code, or minus the signal.
int EndOf(const std::function<int()>& work) {
  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    (void)std::signal(SIGTERM, SIG_DFL);  // not the test program's handler
    ::_exit(work());
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  return WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status);
}

TEST_CASE("ASignalWaitsUntilTheLastHolderHasGone") {
  CHECK(EndOf([] {
          auto first = std::make_unique<SignalsWait>();
          auto second = std::make_unique<SignalsWait>();
          (void)::raise(SIGTERM);
          if (!SignalsWait::AskToEnd()) return 1;
          first.reset();
          if (!SignalsWait::AskToEnd()) return 2;
          second.reset();
          return 3;
        }) == -SIGTERM);
}

TEST_CASE("OnceItIsUntilTheEndNoSignalChangesTheExitCode") {
  CHECK(EndOf([] {
          {
            const SignalsWait disk;
            SignalsWait::UntilTheEnd();
            (void)::raise(SIGTERM);
          }
          return SignalsWait::AskToEnd() ? 1 : 42;
        }) == 42);
}

TEST_CASE("WhatIsIgnoredAsksNobodyToEnd") {
  CHECK(EndOf([] {
          (void)std::signal(SIGTERM, SIG_IGN);
          const SignalsWait disk;
          (void)::raise(SIGTERM);
          return SignalsWait::AskToEnd() ? 1 : 42;
        }) == 42);
}

}  // namespace
}  // namespace rescue
