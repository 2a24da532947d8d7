// The command line: words in, lines and JSON out. It asks session/ to do the work.
#pragma once

#include <string_view>

namespace rescue::cli {

// Parses, runs, prints; returns the exit code (ErrorKind, rescue/common/base/base.h). `commit`: what
// --version says that this was built from.
int Main(int argc, const char* const* argv, std::string_view commit = {});

}  // namespace rescue::cli
