// Finds out what is wrong with the arguments of a command, and what was probably meant. The result
// is only printed. It keeps every path as it was typed, and has no value that may be a secret.
#pragma once

#include "rescue/programs/toolbox/words.h"

namespace rescue::cli {

struct Argument {
  std::string option;  // empty for an operand, such as the directory
  std::optional<std::string> value = {};
  bool is_joined = false;  // "--data-dir=X"
};

struct Correction {
  std::vector<std::string> problems;  // a clause for each wrong argument, in the typed order
  std::vector<Argument> arguments;    // without the wrong ones that have no replacement
  bool is_complete = true;            // nothing that matters was left out

  bool Has(std::string_view option) const;
  void Remove(std::string_view option);
};

// `words` are the arguments after the name of `command`.
Correction CorrectArguments(const CLI::App& command, std::span<const std::string> words);

// Returns "etcd-rescue COMMAND ARGUMENTS", quoted for a shell.
std::string FormatCommand(const CLI::App& command, std::span<const Argument> arguments);
// Returns "snapshot save", or an empty string for the program itself.
std::string CommandName(const CLI::App& command);

bool IsOption(std::string_view word);
// Returns the option without a value that is joined to it.
std::string OptionName(std::string_view word);
// Whether any of our commands, etcdutl or etcdctl has this option, and takes a value after it.
bool TakesValue(const CLI::App& program, const std::string& option);

}  // namespace rescue::cli
