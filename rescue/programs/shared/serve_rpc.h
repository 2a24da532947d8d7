// The command `serve`: it connects the JSON-RPC service to a port and to the consoles.
#pragma once

#include "rescue/programs/shared/service.h"

namespace rescue::cli {

// `port` is a device, "auto" for the one that the machine has, or empty for standard input and
// output. Returns the exit code.
int ServeRpc(ServiceOptions options, const std::string& port);

}  // namespace rescue::cli
