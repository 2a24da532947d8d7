// Commands that nobody types: the rescue image starts them, or this program itself.
#include <fcntl.h>
#include <unistd.h>

#include "rescue/live/store_reader/remote_files.h"
#include "rescue/programs/toolbox/at_boot.h"
#include "rescue/programs/toolbox/output.h"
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
    UniqueFd in(STDIN_FILENO);
    UniqueFd out(STDOUT_FILENO);
    if (!pipes.empty()) {
      in = UniqueFd(::open((pipes + "/ask").c_str(), O_RDONLY | O_CLOEXEC));
      out = UniqueFd(::open((pipes + "/answer").c_str(), O_WRONLY | O_CLOEXEC));
    }
    // Its threads may still wait for the store.
    std::_Exit(store::ServeStore(in.get(), out.get()) ? 0 : 1);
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
