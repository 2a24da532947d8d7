// Starts another program. This is not in common/, because the agent must link nothing that can.
#pragma once

#include <sys/types.h>

#include "rescue/common/base/base.h"

namespace rescue::host {

// The descriptors that become the program's standard streams.
struct StandardStreams {
  static constexpr int kDevNull = -1;
  static constexpr int kInherited = -2;

  int input = kDevNull;
  int output = kDevNull;
  int errors = kDevNull;
};

// Runs `program` without a shell, and searches PATH for a name without a slash. `arguments` begin
// with the name that the program sees. Returns the process, which the caller waits for, or errno.
std::expected<pid_t, int> Spawn(const std::string& program, std::vector<std::string> arguments,
                                StandardStreams streams = {});

}  // namespace rescue::host
