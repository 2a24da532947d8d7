#include "rescue/programs/toolbox/conversation.h"

namespace rescue::cli {
namespace {

struct PlanCommand {
  RescueWords words;

  void Declare(CLI::App& command) {
    words.Declare(command, kPlanOptions);
    Group(command, kOutput);
    command
        .add_option("--out", words.out,
                    "also save the plan to this file; `apply FILE` then applies exactly this plan")
        ->type_name("FILE");
  }
  int Run(const Typed& typed) const { return Converse(session::Command::kPlan, words, typed); }
};

}  // namespace

const Command kPlanCommand = {.name = "plan",
                              .help = "show what apply would change and lose (read-only)",
                              .examples = R"(
  etcd-rescue plan /var/lib/etcd
  etcd-rescue plan --disk auto --secret master-secret.json --strategy restore
  etcd-rescue plan /var/lib/etcd --out plan.json)",
                              .declare = Own<PlanCommand>};

}  // namespace rescue::cli
