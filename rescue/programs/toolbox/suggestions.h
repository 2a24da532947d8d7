// Suggestions for commands that this program does not have, but that operators know from etcdctl
// or from other repair tools.
#pragma once

#include "rescue/programs/toolbox/usage_error.h"

namespace rescue::cli {

// Returns the commands to use instead, each with the typed directory and the options that it takes.
// Returns nullopt if `words` do not begin with such a command.
std::optional<UsageError> SuggestCommands(const CLI::App& program,
                                          std::span<const std::string> words);

}  // namespace rescue::cli
