// No help lists this command, because the program starts it itself.
#include "rescue/live/store_reader/serve.h"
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

}  // namespace

const Command kReadStoreCommand = {"read-store", "", "", Own<ReadStoreCommand>};

}  // namespace rescue::cli
