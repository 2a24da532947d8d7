// Turns an exception into an Error. Our own code returns Result<T>, so an exception means that
// memory ran out, or that the program has a bug.
#pragma once

#include <exception>

#include "rescue/common/base/base.h"

namespace rescue {

// Returns kOther with the code "no-memory" for std::bad_alloc, and with "internal-error" for every
// other exception.
Error ErrorFromException(const std::exception& exception);

}  // namespace rescue
