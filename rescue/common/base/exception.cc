#include "rescue/common/base/exception.h"

#include <new>
#include <system_error>

namespace rescue {

Error ErrorFromException(const std::exception& exception) {
  if (dynamic_cast<const std::bad_alloc*>(&exception) != nullptr) {
    return {ErrorKind::kOther, "no-memory", "out of memory",
            "free some memory or use a machine with more memory, then run the command again"};
  }
  const auto* const system = dynamic_cast<const std::system_error*>(&exception);
  if (system != nullptr && (system->code() == std::errc::resource_unavailable_try_again ||
                            system->code() == std::errc::not_enough_memory)) {
    return {ErrorKind::kOther, "no-memory", "out of memory, or at the limit of threads",
            "free some memory, or raise the limit (ulimit -v and -u, or the container's memory and "
            "PID limits), then run the command again"};
  }
  return {ErrorKind::kOther, "internal-error", fmt::format("internal error: {}", exception.what()),
          "this is a bug in etcd-rescue; please report it with this message"};
}

}  // namespace rescue
