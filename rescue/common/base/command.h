// Commands for people to paste: whatever was read from a disk stands in them as plain text.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

// " --peer-url A --peer-url B", for an option that may be repeated.
Prose FormatOptions(std::string_view option, std::span<const std::string> values);

}  // namespace rescue
