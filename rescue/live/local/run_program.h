// Asks another program of this machine, such as journalctl. Unlike sd-journal in a static
// binary, the node's own journalctl always knows the format of its journal.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::host {

enum class Streams { kOutput, kOutputAndErrors };

// Runs a program from PATH without a shell, and returns the end of what it has printed within two
// seconds: at least `tail_bytes` of it. The result is empty if there is no such program.
std::string OutputOf(const std::vector<std::string>& words, std::uint64_t tail_bytes = kKiB,
                     Streams streams = Streams::kOutput);

}  // namespace rescue::host
