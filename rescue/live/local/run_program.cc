#include "rescue/live/local/run_program.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

#include "rescue/common/base/unique_fd.h"

namespace rescue::host {
namespace {

constexpr std::chrono::milliseconds kOutputTime{2000};

}  // namespace

std::string OutputOf(std::vector<std::string> words, std::uint64_t tail_bytes, Streams streams) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {};
  const UniqueFd output(ends[0]);
  UniqueFd input(ends[1]);
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t actions{};
  (void)::posix_spawn_file_actions_init(&actions);
  (void)::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  (void)::posix_spawn_file_actions_adddup2(&actions, input.get(), STDOUT_FILENO);
  (void)::posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
  if (streams == Streams::kOutputAndErrors) {
    (void)::posix_spawn_file_actions_adddup2(&actions, input.get(), STDERR_FILENO);
  }
  pid_t child = 0;
  const int error =
      ::posix_spawnp(&child, arguments[0], &actions, nullptr, arguments.data(), ::environ);
  (void)::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return {};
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
  (void)::kill(child, SIGKILL);
  (void)::waitpid(child, nullptr, 0);
  return text;
}

}  // namespace rescue::host
