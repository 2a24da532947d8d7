// Suggestions for commands that this program does not have, but that operators know from etcdctl
// or from other repair tools.
#pragma once

#include <span>
#include <string>
#include <vector>

namespace rescue::cli {

// Returns an error message that lists the commands to use instead, or no lines if the arguments
// do not begin with such a command.
std::vector<std::string> SuggestCommands(std::span<const std::string> arguments);

}  // namespace rescue::cli
