// Finds all options that a refused `plan` or `apply` needs. The pipeline stops at its first refusal,
// so this adds the options for that one and plans again, read-only, until the plan succeeds. All these
// plans are made from the findings of one inspection (Request::kept_findings).
#pragma once

#include "rescue/repair/session/run.h"

namespace rescue::cli {

struct WholeCommand {
  std::vector<CommandOption> options;  // to add to those that were typed
  // Whether the command, by an added or a typed option, overrides a safety check or accepts a loss.
  bool overrides = false;
  bool accepts_loss = false;
  std::vector<std::string> also;  // the messages of the later refusals that the options resolve
  std::optional<Error> first;     // an obstacle that no option removes, such as a running etcd
  std::shared_ptr<const session::Outcome> planned;  // of `plan` with the options, if that succeeds
};

// Returns one command, or one for each member or backup that the operator has to choose from. The
// result is empty if options cannot make the request work. After "no-target", the request has the
// data directory that was not named, and has not been run yet.
std::vector<WholeCommand> FindWholeCommands(session::Request request,
                                            const session::Outcome& outcome, const Error& error);

// Returns whether an option that was typed, such as "--name", must be left out of a command to which
// `options` are added.
bool IsReplaced(std::string_view typed, std::span<const CommandOption> options);

}  // namespace rescue::cli
