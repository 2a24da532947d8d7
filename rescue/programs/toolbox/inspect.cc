#include "rescue/programs/toolbox/conversation.h"

namespace rescue::cli {
namespace {

struct InspectCommand {
  RescueWords words;

  void Declare(CLI::App& command) {
    words.Declare(command, session::Option::kReading);
    command
        .add_option("--hash-at", words.hash_at,
                    "also hash the data at this revision, for use by the `compare` command")
        ->type_name("REVISION");
  }
  int Run(const Typed& typed) const { return Converse(session::Command::kInspect, words, typed); }
};

}  // namespace

const Command kInspectCommand = {.name = "inspect",
                                 .help = "show the state of a member's data (read-only)",
                                 .examples = R"(
  etcd-rescue inspect /var/lib/etcd
  etcd-rescue inspect --disk /dev/vdb --secret master-secret.json)",
                                 .declare = Own<InspectCommand>};

}  // namespace rescue::cli
