#include "rescue/programs/shared/serve_rpc.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/programs/shared/secret_option.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/rpc/port.h"
#include "rescue/repair/rpc/serve.h"
#include "tui/messages.h"

namespace rescue::cli {
namespace {

Result<secret::Secret> SecretWithoutPrompt(const unattended::Job& job,
                                           secret::SecretSources sources) {
  const std::string& from = job.request.disk->secret_from;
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

Result<int> ServeOn(std::string device, const ServiceOptions& options, Console& console) {
  if (device == "auto") {
    ASSIGN_OR_RETURN(device, rpc::ChoosePort(rpc::LookForPorts()));
  }
  for (const std::string& terminal : options.consoles) {
    std::error_code error;
    if (device.empty() || !std::filesystem::equivalent(terminal, device, error)) {
      console.Add(terminal);
    }
  }
  console.Line(fmt::format("etcd-rescue {}: JSON-RPC on {}", RESCUE_VERSION,
                           device.empty() ? "standard input and output" : device));
  // The kernel must not write between our records. Its messages stay in its log.
  const tui::QuietKernel quiet(options.appliance);
  StageLines lines(console);
  rpc::Hooks hooks = MakeRpcHooks(options);
  hooks.show_stage = [&](const session::StageTime& stage) { lines.Ended(stage); };
  hooks.show_line = [&](const std::string& line) { console.Line(line); };
  hooks.show_end = [&](const unattended::JobEnd& end) { ShowEnd(console, end, true); };
  return rpc::Serve({device, std::move(hooks)});
}

}  // namespace

rpc::Hooks MakeRpcHooks(ServiceOptions options) {
  options.sources.terminals.clear();  // no operator is there to type a secret or a PIN
  rpc::Hooks hooks;
  hooks.job = MakeJobHooks(options, options.sources);
  hooks.secret = [sources = options.sources](const unattended::Job& job) {
    return SecretWithoutPrompt(job, sources);
  };
  hooks.appliance = options.appliance;
  return hooks;
}

int ServeRpc(const ServiceOptions& options, const std::string& port) {
  GuardSecrets();
  Console console(STDERR_FILENO);
  const auto served = ServeOn(port, options, console);
  if (served) return *served;
  for (const std::string& device : options.consoles) console.Add(device);
  console.Lines(report::ToText(served.error()));
  return static_cast<int>(served.error().kind);
}

}  // namespace rescue::cli
