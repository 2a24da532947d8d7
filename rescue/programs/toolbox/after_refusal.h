// The lines that follow a refusal: its cause, and the command to paste. Scripts run the command
// behind `next`, so one that accepts a loss or a risk stands behind `override`. Pure.
#pragma once

#include "rescue/programs/toolbox/rescue_words.h"
#include "rescue/programs/toolbox/whole_command.h"

namespace rescue::cli {

struct RefusedCommand {
  session::Command command;
  const RescueWords& words;
  bool has_prompt;  // Otherwise a command that writes needs --yes.
  const session::Outcome& outcome;
  const Error& error;
};

// Returns false if LinesAfterRefusal needs no `commands`, which take further plans to find.
bool MayOptionsHelp(const RefusedCommand& refused);

// `commands` get past the error, as FindWholeCommands returns them.
std::vector<report::AnswerLine> LinesAfterRefusal(const RefusedCommand& refused,
                                                  const std::vector<WholeCommand>& commands);

// Whether there is one plan, which needs the consent to a loss but overrides no safety check.
bool LacksOnlyConsent(const std::vector<WholeCommand>& commands);
// Returns the lines below that plan.
std::vector<report::AnswerLine> LinesForConsent(const RefusedCommand& refused,
                                                WholeCommand command);

// For a refusal whose diagnosis has found that the cluster serves requests.
std::vector<report::AnswerLine> LinesForServingCluster(const RefusedCommand& refused);

}  // namespace rescue::cli
