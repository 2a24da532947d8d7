// Asks another program of this machine, such as journalctl.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::host {

enum class Streams { kOutput, kOutputAndErrors };

// Runs a program from PATH without a shell, and returns the end of what it has printed within two
// seconds: at least `tail_bytes` of it. The result is empty if there is no such program.
std::string OutputOf(std::vector<std::string> words, std::uint64_t tail_bytes = kKiB,
                     Streams streams = Streams::kOutput);

}  // namespace rescue::host
