// What was typed for inspect, plan, apply, verify or undo: as a request, and as other commands for
// the same data. Private to this library.
#pragma once

#include "rescue/programs/toolbox/places.h"
#include "rescue/repair/report/answer.h"

namespace rescue::cli {

// What can be said to these five; each takes its part of it.
struct RescueWords {
  PlaceWords places;
  std::string hash_at;  // "81234" or "81234:80000"
  std::string out;      // a file for the plan
  bool yes = false;
  bool is_dry_run = false;
  bool has_strategy = false;    // it was named
  bool is_guess = false;        // nobody has named the place: --yes does not take it
  Status plan_file;             // `apply FILE`: whether that could be read
  std::string apply_plan_file;  // after its dry run, the command that applies that file
  report::NextCommands next;    // for the same data
  // Returns `verb` for the same data, without the typed options that `options` replace.
  std::function<std::string(const char* verb, std::span<const CommandOption> options)> without;

  // The place, where its journal lies, and the options of these kinds.
  void Declare(CLI::App& command, unsigned kinds) {
    places.Declare(command);
    places.Add(command, session::Option::kJournal | kinds);
  }
  void AddYes(CLI::App& command, const char* help) {
    Group(command, "Changes");
    command.add_flag("--yes", yes, help);
  }
};

inline constexpr unsigned kPlanOptions =
    session::Option::kReading | session::Option::kOfPlan | session::Option::kBackup;

// Returns the other commands for the data that `line`, the words of a command, names.
report::NextCommands CommandsForSameData(const Typed& typed, const std::vector<std::string>& line);
// Returns the arguments of `line` that name the data, and that every command takes.
std::string WordsForSameData(const Typed& typed, const std::vector<std::string>& line);

// Adds the machine's only data directory if none was named, and the commands for the same data.
// `typed` must outlive the result.
RescueWords CompleteWords(RescueWords words, const Typed& typed);

Result<session::Request> RequestFor(session::Command command, const RescueWords& words);

}  // namespace rescue::cli
