#include "rescue/programs/shared/serve_rpc.h"
#include "rescue/programs/toolbox/job_console.h"

namespace rescue::cli {
namespace {

struct ServeCommand {
  std::string port;  // "auto": what the machine has; empty: standard input and output
  ConsoleWords terminals;
  PlaceWords words;  // of the secret

  void Declare(CLI::App& command) {
    Group(command, "Connection");
    command
        .add_option(
            "--port", port,
            "the device to serve on; 'auto' selects the virtio-serial port org.etcd-rescue.0, or a "
            "serial port if etcd-rescue.console=rpc is set; default: standard input and output")
        ->type_name("DEVICE");
    terminals.Declare(command);
    words.Add(command, session::Option::kSecret);
  }

  int Run(const Typed&) const { return ServeRpc(terminals.With(words), port); }
};

}  // namespace

const Command kServeCommand = {.name = "serve",
                               .help = "serve JSON-RPC requests from another program",
                               .examples = R"(
  etcd-rescue serve
  etcd-rescue serve --port /dev/virtio-ports/org.etcd-rescue.0
  etcd-rescue serve --port auto --appliance --console /dev/tty1
The protocol is JSON-RPC 2.0 in RFC 7464 records. rescue/repair/rpc/PROTOCOL.md describes the methods, and
image/rescue-client is a client for the host.)",
                               .declare = Own<ServeCommand>};

}  // namespace rescue::cli
