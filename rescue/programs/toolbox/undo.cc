#include "rescue/programs/toolbox/conversation.h"

namespace rescue::cli {
namespace {

struct UndoCommand {
  RescueWords words;

  void Declare(CLI::App& command) {
    words.Declare(command, 0);
    words.AddYes(command,
                 "do not ask for confirmation; undo still refuses if newer writes would be lost");
  }
  int Run(const Typed& typed) const { return Converse(session::Command::kUndo, words, typed); }
};

}  // namespace

const Command kUndoCommand = {.name = "undo",
                              .help = "roll back the last apply, byte for byte",
                              .examples = R"(
  etcd-rescue undo /var/lib/etcd)",
                              .declare = Own<UndoCommand>};

}  // namespace rescue::cli
