#include "rescue/live/store_reader/reader_process.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/auxv.h>

#include "rescue/repair/store/pipe_protocol.h"

namespace rescue::store {
namespace {

// A chroot or an initramfs may have no /proc. The path with which the program was started still
// works there, because the program never changes its working directory.
const char* PathOfThisProgram() {
  constexpr const char* kInProc = "/proc/self/exe";
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const auto* const started_as = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  return ::access(kInProc, F_OK) == 0 || started_as == nullptr ? kInProc : started_as;
}

}  // namespace

Result<ReaderPipes> StartReader() {
  ReaderPipes pipes;
  std::array<int, 2> down{};
  std::array<int, 2> up{};
  if (::pipe2(down.data(), O_CLOEXEC) != 0) return FailErrno("create", "a pipe", errno);
  const UniqueFd its_in(down[0]);
  pipes.ask = UniqueFd(down[1]);
  if (::pipe2(up.data(), O_CLOEXEC) != 0) return FailErrno("create", "a pipe", errno);
  const UniqueFd its_out(up[1]);
  pipes.answers = UniqueFd(up[0]);
  // A larger pipe saves context switches.
  (void)::fcntl(up[1], F_SETPIPE_SZ, kLargestRead);

  posix_spawn_file_actions_t actions{};
  (void)::posix_spawn_file_actions_init(&actions);
  (void)::posix_spawn_file_actions_adddup2(&actions, its_in.get(), STDIN_FILENO);
  (void)::posix_spawn_file_actions_adddup2(&actions, its_out.get(), STDOUT_FILENO);
  std::string name = "etcd-rescue";
  std::string command = "read-store";
  const std::array<char*, 3> arguments = {name.data(), command.data(), nullptr};
  const int error = ::posix_spawn(&pipes.process, PathOfThisProgram(), &actions, nullptr,
                                  arguments.data(), ::environ);
  (void)::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return FailErrno("start", "the object store reader", error);
  return pipes;
}

}  // namespace rescue::store
