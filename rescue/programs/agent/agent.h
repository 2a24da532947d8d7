// etcd-rescue-agent: the only program in the rescue image that sees a secret or a disk.
#pragma once

namespace rescue::agent {

// Runs the command that the arguments name, and returns its exit code.
int Main(int argc, const char* const* argv);

}  // namespace rescue::agent
