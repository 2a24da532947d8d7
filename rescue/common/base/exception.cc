#include "rescue/common/base/exception.h"

#include <new>

namespace rescue {

Error ErrorFromException(const std::exception& exception) {
  if (dynamic_cast<const std::bad_alloc*>(&exception) != nullptr) {
    return {ErrorKind::kOther, "no-memory", "out of memory",
            "free some memory or use a machine with more memory, then run the command again"};
  }
  return {ErrorKind::kOther, "internal-error", fmt::format("internal error: {}", exception.what()),
          "this is a bug in etcd-rescue; please report it with this message"};
}

}  // namespace rescue
