#include "rescue/live/store_reader/reader_process.h"

#include <fcntl.h>
#include <sys/auxv.h>

#include "rescue/live/network/spawn.h"
#include "rescue/repair/store/pipe_protocol.h"

namespace rescue::store {
namespace {

// A chroot or an initramfs may have no /proc. The path with which the program was started still
// works there, because the program never changes its working directory.
std::string PathOfThisProgram() {
  constexpr const char* kInProc = "/proc/self/exe";
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const auto* const started_as = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  if (::access(kInProc, F_OK) == 0 || started_as == nullptr) return kInProc;
  // Without a slash, the name would be searched in PATH.
  return started_as[0] == '/' ? started_as : fmt::format("./{}", started_as);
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

  const auto process =
      host::Spawn(PathOfThisProgram(), {"etcd-rescue", "read-store"},
                  {its_in.get(), its_out.get(), host::StandardStreams::kInherited});
  if (!process) return FailErrno("start", "the object store reader", process.error());
  pipes.process = *process;
  return pipes;
}

}  // namespace rescue::store
