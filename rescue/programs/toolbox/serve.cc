#include "rescue/repair/rpc/serve.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/programs/toolbox/job_console.h"
#include "rescue/programs/toolbox/places.h"
#include "rescue/programs/toolbox/seal_secret.h"
#include "rescue/repair/rpc/port.h"
#include "tui/messages.h"

namespace rescue::cli {
namespace {

// Nobody types here: a secret that would be asked for is refused with these words.
Result<secret::Secret> SecretWithoutPeople(const unattended::Job& job, const PlaceWords& words) {
  const std::string& from = job.request.disk->secret_from;
  secret::SecretSources sources = SourcesFrom(words);
  sources.terminals.clear();
  sources.any_text = !job.seal;
  const bool asks = from == "prompt";
  if (asks || (from.empty() && sources.credentials.empty())) {
    return Fail(
        ErrorKind::kCannotUnlock, "no-secret",
        asks ? "cannot prompt for the secret over JSON-RPC"
             : "a secret is required to unlock the disk, but none was given",
        "pass the secret in params.secret of the JSON-RPC request, or as a systemd credential");
  }
  return SecretFrom(from.empty() ? "credential" : from, sources)();
}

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

  int Run(const Typed&) const {
    GuardSecrets();
    Console console(STDERR_FILENO);
    const auto served = ServeOn(console);
    if (served) return *served;
    for (const auto& device : terminals.consoles) console.Add(device);
    console.Lines(report::ToText(served.error()));
    return static_cast<int>(served.error().kind);
  }

 private:
  Result<int> ServeOn(Console& console) const {
    std::string device = port;
    if (device == "auto") {
      ASSIGN_OR_RETURN(device, rpc::ChoosePort(rpc::LookForPorts()));
    }
    for (const auto& terminal : terminals.consoles) {
      std::error_code error;
      if (device.empty() || !std::filesystem::equivalent(terminal, device, error)) {
        console.Add(terminal);
      }
    }
    console.Line(fmt::format("etcd-rescue {}: JSON-RPC on {}", RESCUE_VERSION,
                             device.empty() ? "standard input and output" : device));
    // The kernel must not write between our records; what it says is in its log.
    const tui::QuietKernel quiet(terminals.appliance);
    StageLines lines(console);
    rpc::Hooks hooks;
    hooks.secret = [&](const unattended::Job& job) { return SecretWithoutPeople(job, words); };
    hooks.job.seal = [&](const unattended::SealJob& job, const auto& read) {
      secret::SecretSources sources = SourcesFrom(words);
      sources.terminals.clear();
      return Seal(job, "", read, sources);
    };
    hooks.appliance = terminals.appliance;
    hooks.show_stage = [&](const session::StageTime& stage) { lines.Ended(stage); };
    hooks.show_line = [&](const std::string& line) { console.Line(line); };
    hooks.show_end = [&](const unattended::JobEnd& end) { ShowEnd(console, end, true); };
    return rpc::Serve({device, std::move(hooks)});
  }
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
