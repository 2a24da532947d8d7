#include "rescue/programs/shared/progress_line.h"

#include <poll.h>
#include <pty.h>
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/unique_fd.h"

namespace rescue::cli {
namespace {

TEST_CASE("ProgressHasTheStageABarAndTheTimeLeft") {
  const std::chrono::seconds elapsed(10);
  CHECK(FormatProgress({"reading the WAL", elapsed, 1, 4}, 79) ==
        "reading the WAL [#####...............] 25%, 30 s left");
  CHECK(FormatProgress({"reading the WAL", elapsed, 1, 50}, 50) ==
        "reading the WAL [........] 2%, 8 min left");
  CHECK(FormatProgress({"unlock", elapsed}, 79) == "unlock ... 10 s");
  CHECK(FormatProgress({"reading the WAL", elapsed, 0, 4}, 10).size() == 10);
}

// Returns what the terminal receives until it ends with `end`.
std::string ReadTerminalUntil(int terminal, std::string_view end) {
  std::string text;
  pollfd ready{terminal, POLLIN, 0};
  for (char c = 0;
       !text.ends_with(end) && ::poll(&ready, 1, 60'000) == 1 && ::read(terminal, &c, 1) == 1;)
    text += c;
  return text;
}

TEST_CASE("ProgressAppearsOnlyOnATerminalAndMakesWayForAPrompt") {
  std::array<int, 4> ends{};
  REQUIRE(::openpty(ends.data(), &ends[1], nullptr, nullptr, nullptr) == 0);
  REQUIRE(::pipe(&ends[2]) == 0);
  const std::vector<UniqueFd> owners(ends.begin(), ends.end());
  const UniqueFd original(::dup(STDERR_FILENO));
  bool is_enabled_for_pipe = true;
  std::string drawn;
  std::string erased;
  {
    (void)::dup2(ends[3], STDERR_FILENO);
    const ProgressLine line;
    is_enabled_for_pipe = ProgressLine::IsEnabled();
  }
  {
    (void)::dup2(ends[1], STDERR_FILENO);
    const ProgressLine line;
    const Activity stage("inspect");
    Activity reading("reading", 2);
    reading.Advance();
    drawn = ReadTerminalUntil(ends[0], "left");
    const Activity prompt(Activity::kPrompt);
    (void)WriteTo(STDERR_FILENO, AsBytes("Secret?"));
    erased = ReadTerminalUntil(ends[0], "?");
  }
  (void)::dup2(original.get(), STDERR_FILENO);
  CHECK_FALSE(is_enabled_for_pipe);
  CHECK(drawn.starts_with("\rreading [##########..........] 50%"));
  CHECK(erased.ends_with(std::string(30, ' ') + "\rSecret?"));
}

}  // namespace
}  // namespace rescue::cli
