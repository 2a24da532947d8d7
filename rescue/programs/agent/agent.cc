#include "rescue/programs/agent/agent.h"

#include "rescue/common/base/exception.h"
#include "rescue/common/base/rescue_image.h"
#include "rescue/programs/agent/arguments.h"
#include "rescue/programs/agent/at_boot.h"
#include "rescue/programs/shared/run_job.h"
#include "rescue/programs/shared/serve_rpc.h"
#include "tui/wizard.h"

namespace rescue::agent {
namespace {

int ShowWizard(const Arguments& arguments, const cli::ServiceOptions& service) {
  cli::GuardSecrets();
  tui::WizardOptions options;
  options.consoles = arguments.consoles;
  options.rpc = cli::MakeRpcHooks(service);
  options.setup.appliance = service.appliance;
  options.setup.after = arguments.after;
  tui::CompleteFromMachine(options);
  return tui::RunWizard(options);
}

int Print(std::string_view text) {
  return cli::Finish({}, /*has_written=*/false, [&](cli::Console& out) { out.Line(text); });
}

int Run(const Arguments& arguments) {
  // No other machine is ever powered off.
  const bool is_in_image = host::IsAppliance();
  const cli::ServiceOptions service = {.consoles = arguments.consoles, .appliance = is_in_image};
  switch (arguments.verb) {
    case Verb::kWizard:
      return ShowWizard(arguments, service);
    case Verb::kRun:
      return cli::RunJobFile(
          {.service = service, .files = arguments.jobs, .wait_for_disk = arguments.wait_for_disk});
    case Verb::kServe:
      return cli::ServeRpc(service, arguments.port);
    case Verb::kFetchJob:
      return cli::Finish(FetchJob(arguments.to));
    case Verb::kWatchButtons:
      return cli::Finish(WatchPowerButton());
    case Verb::kPowerOff:
      return cli::Finish(PowerOff());
    case Verb::kVersion:
      return Print("etcd-rescue-agent " RESCUE_VERSION);
    case Verb::kHelp:
      break;
  }
  return Print(kUsage);
}

}  // namespace

int Main(int argc, const char* const* argv) {
  cli::GuardProcess();
  try {
    const std::vector<std::string_view> words(argv + 1, argv + argc);
    const auto arguments = ParseArguments(words);
    return arguments ? Run(*arguments) : cli::Finish(Fail(arguments.error()));
  } catch (const std::exception& exception) {
    return cli::Finish(Fail(ErrorFromException(exception)));
  }
}

}  // namespace rescue::agent
