#include "rescue/live/local/run_program.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "rescue/common/base/unique_fd.h"
#include "rescue/live/network/spawn.h"

namespace rescue::host {
namespace {

constexpr std::chrono::milliseconds kOutputTime{2000};

}  // namespace

std::string OutputOf(const std::vector<std::string>& words, std::uint64_t tail_bytes,
                     Streams streams) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {};
  const UniqueFd output(ends[0]);
  UniqueFd input(ends[1]);
  const int errors = streams == Streams::kOutputAndErrors ? input.get() : StandardStreams::kDevNull;
  const auto child = Spawn(words.front(), words, {.output = input.get(), .errors = errors});
  if (!child) return {};
  input = {};
  std::string text;
  std::array<char, 4096> piece;
  const auto deadline = std::chrono::steady_clock::now() + kOutputTime;
  for (;;) {
    // The newest lines come last.
    if (text.size() > 4 * tail_bytes) text.erase(0, 2 * tail_bytes);
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
        deadline - std::chrono::steady_clock::now());
    pollfd entry{output.get(), POLLIN, 0};
    if (left.count() <= 0 || ::poll(&entry, 1, static_cast<int>(left.count())) != 1) break;
    const ssize_t count = ::read(output.get(), piece.data(), piece.size());
    if (count <= 0) break;
    text.append(piece.data(), static_cast<std::size_t>(count));
  }
  (void)::kill(*child, SIGKILL);
  (void)::waitpid(*child, nullptr, 0);
  return text;
}

}  // namespace rescue::host
