// Commands that no help lists. This program starts `read-store` itself. The others are the agent's,
// and work only in the rescue image.
#include "rescue/live/store_reader/serve.h"
#include "rescue/programs/shared/at_boot.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/toolbox/words.h"

namespace rescue::cli {
namespace {

// The other side of store::RemoteFiles: at standard input and output, or at the pipes that the
// appliance has in a folder.
struct ReadStoreCommand {
  std::string pipes;

  void Declare(CLI::App& command) { command.add_option("--pipes", pipes); }
  int Run(const Typed&) const {
    GuardSecrets();
    store::ServeAndExit(pipes);
  }
};

struct FetchJobCommand {
  std::string to;

  void Declare(CLI::App& command) { command.add_option("--to", to)->required(); }
  int Run(const Typed&) const { return Finish(FetchJob(to)); }
};

template <Status (*act)()>
struct ActCommand {
  void Declare(CLI::App&) {}
  int Run(const Typed&) const { return Finish(act()); }
};

}  // namespace

const Command kWatchButtonsCommand = {"watch-buttons", "", "", Own<ActCommand<WatchPowerButton>>};
const Command kPowerOffCommand = {"power-off", "", "", Own<ActCommand<PowerOff>>};
const Command kReadStoreCommand = {"read-store", "", "", Own<ReadStoreCommand>};
const Command kFetchJobCommand = {"fetch-job", "", "", Own<FetchJobCommand>};

}  // namespace rescue::cli
