// The command `serve`: it connects the JSON-RPC service to a port and to the consoles.
#pragma once

#include "rescue/programs/shared/service.h"
#include "rescue/repair/rpc/service.h"

namespace rescue::cli {

// Connects the service to the pipeline, the TPM and the credentials. The hooks display nothing.
rpc::Hooks MakeRpcHooks(ServiceOptions options);

// `port` is a device, "auto" for the one that the machine has, or empty for standard input and
// output. Returns the exit code.
int ServeRpc(const ServiceOptions& options, const std::string& port);

}  // namespace rescue::cli
