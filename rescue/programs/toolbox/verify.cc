#include "rescue/programs/toolbox/conversation.h"

namespace rescue::cli {
namespace {

struct VerifyCommand {
  RescueWords words;

  void Declare(CLI::App& command) { words.Declare(command, session::Option::kReading); }
  int Run(const Typed& typed) const { return Converse(session::Command::kVerify, words, typed); }
};

}  // namespace

const Command kVerifyCommand = {.name = "verify",
                                .help = "check that etcd would start as a single-member cluster",
                                .examples = R"(
  etcd-rescue verify /var/lib/etcd)",
                                .declare = Own<VerifyCommand>};

}  // namespace rescue::cli
