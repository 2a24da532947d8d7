#include "rescue/live/network/spawn.h"

#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

namespace rescue::host {

std::expected<pid_t, int> Spawn(const std::string& program, std::vector<std::string> arguments,
                                StandardStreams streams) {
  std::vector<char*> pointers;
  pointers.reserve(arguments.size() + 1);
  for (std::string& argument : arguments) pointers.push_back(argument.data());
  pointers.push_back(nullptr);
  posix_spawn_file_actions_t actions{};
  (void)::posix_spawn_file_actions_init(&actions);
  const auto redirect = [&](int stream, int fd) {
    if (fd == StandardStreams::kDevNull) {
      (void)::posix_spawn_file_actions_addopen(&actions, stream, "/dev/null", O_RDWR, 0);
    } else if (fd != StandardStreams::kInherited) {
      (void)::posix_spawn_file_actions_adddup2(&actions, fd, stream);
    }
  };
  redirect(STDIN_FILENO, streams.input);
  redirect(STDOUT_FILENO, streams.output);
  redirect(STDERR_FILENO, streams.errors);
  pid_t child = 0;
  const int error =
      ::posix_spawnp(&child, program.c_str(), &actions, nullptr, pointers.data(), ::environ);
  (void)::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return std::unexpected(error);
  return child;
}

}  // namespace rescue::host
