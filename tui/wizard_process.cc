#include "tui/wizard_process.h"

#include <sys/signalfd.h>

#include <csignal>
#include <cstdio>

#include "rescue/common/base/signals_wait.h"
#include "rescue/repair/report/answer.h"

namespace rescue::tui {

UniqueFd WatchWizardSignals() {
  SignalsWait::UntilTheEnd();
  sigset_t set;
  sigemptyset(&set);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGWINCH, SIGTSTP}) {
    sigaddset(&set, number);
  }
  (void)::sigprocmask(SIG_BLOCK, &set, nullptr);
  // Writing to a terminal that is not ours any more must not stop us.
  (void)std::signal(SIGTTOU, SIG_IGN);
  return UniqueFd(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

void PrintNextSteps(const Model& model) {
  if (!model.applied && !model.undone) return;
  report::NextCommands next;
  if (const Place& place = model.chosen().place; !place.is_disk()) {
    next.undo = place.CommandFor("undo");
    next.way = place.CommandFor("next");
  }
  const auto command = model.undone ? session::Command::kUndo : session::Command::kApply;
  const report::TextLines lines = report::LayOut(report::Answer(command, model.result, next));
  for (const auto& line : report::Format(lines, model.setup.output)) {
    (void)std::puts(line.c_str());
  }
}

}  // namespace rescue::tui
