// Wraps prose at spaces, and keeps the commands in it whole, so that they can be pasted.
//
// A message marks a command in one of three ways: as a piece (AsCommand), between `backticks`, or
// by ending with "run: COMMAND".
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

inline constexpr std::size_t kTextColumns = 80;

// Returns at least one row. A row is longer than `width` only for one long word or command.
std::vector<std::string> Wrapped(const Prose& prose, std::size_t width);

// Returns the text with its commands starting `program`, a shell word, in place of "etcd-rescue".
Prose WithProgram(const Prose& prose, std::string_view program);

}  // namespace rescue
