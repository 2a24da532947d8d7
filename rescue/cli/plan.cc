#include "rescue/cli/conversation.h"

namespace rescue::cli {
namespace {

struct PlanCommand {
  RescueWords words;

  void Declare(CLI::App& command) {
    words.Declare(command, kPlanOptions);
    Group(command, kOutput);
    command
        .add_option("--out", words.out,
                    "also write the plan to this file: `apply FILE` does it, and nothing else")
        ->type_name("FILE");
  }
  int Run(const Typed& typed) const { return Converse(session::Command::kPlan, words, typed); }
};

}  // namespace

const Command kPlanCommand = {.name = "plan",
                              .help = "compute and rehearse the changes; nothing is written",
                              .examples = R"(
  etcd-rescue plan /var/lib/etcd
  etcd-rescue plan --disk auto --secret master-secret.json --strategy restore
  etcd-rescue plan /var/lib/etcd --out plan.json)",
                              .declare = Own<PlanCommand>};

}  // namespace rescue::cli
