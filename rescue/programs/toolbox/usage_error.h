// Explains a command line that cannot be parsed, and suggests one that can.
#pragma once

#include "rescue/programs/toolbox/words.h"
#include "rescue/repair/report/lines.h"

namespace rescue::cli {

struct UsageError {
  std::vector<std::string> problems;  // at least one
  Prose hint = {};
  std::vector<std::pair<std::string, std::string>> alternatives = {};  // command and purpose
  std::vector<std::string> notes = {};  // how the first alternative differs from the typed options
};

report::TextLines UsageLines(const UsageError& error);
// Returns the error for --json, which has the code "usage".
Error AsError(const UsageError& error);

// Returns an error if `words` begin with neither an option nor one of our commands.
std::optional<UsageError> FindUnknownCommand(const CLI::App& program,
                                             std::vector<std::string> words);
// Explains why CLI11 has rejected `words` with `error`.
UsageError ExplainParseError(const CLI::App& program, std::vector<std::string> words,
                             const CLI::ParseError& error);

}  // namespace rescue::cli
