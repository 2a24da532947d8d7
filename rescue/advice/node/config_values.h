// Finds the mistakes in etcd's --config-file or manifest that the YAML parser does not point to.
// Private to this library.
#pragma once

#include "rescue/advice/node/manifest.h"

namespace YAML {
class Node;
}

namespace rescue::node {

// Checks the common settings that all versions have. etcd's log shows any other rejected value.
std::vector<LineFault> FindRejectedValues(const YAML::Node& config);

// The parser notices a setting without its colon only at the next one. Returns the line of such a
// setting right before `line`, or else `line`. Both count from 0.
int FindLineWithoutColon(std::string_view text, int line);

// Returns the words of a container's `command` or `args`. YAML appends a line that is indented too
// far to the one above. Such flags are returned as they were meant, and added to `faults`.
std::vector<std::string> ReadArguments(const YAML::Node& list, std::vector<LineFault>& faults);

}  // namespace rescue::node
