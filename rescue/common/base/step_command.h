// The command of a step. One of this program is a verb with its options, so that code can add to it
// and each interface can render it. Any other program's command is shell text.
#pragma once

#include <fmt/format.h>

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rescue/common/base/prose.h"

namespace rescue {

// An option of this program with its value, if it has one: {"--strategy", "restore"}. A name that
// ends with '=' is joined to its value.
struct CommandOption {
  std::string name;
  std::string value = {};

  bool operator==(const CommandOption&) const = default;
};

// "--strategy restore --keep-ids", with the values quoted for a shell.
Prose FormatOptions(std::span<const CommandOption> options);

// NOLINTBEGIN(google-explicit-constructor): shell text converts to a command.
struct StepCommand {
  StepCommand();
  StepCommand(std::string shell_text);
  StepCommand(const char* shell_text);
  StepCommand(const StepCommand&);
  StepCommand(StepCommand&&) noexcept;
  StepCommand& operator=(const StepCommand&);
  StepCommand& operator=(StepCommand&&) noexcept;
  ~StepCommand();

  // Either of these two is set, unless the command is empty.
  std::string shell;   // as it is typed, with every value quoted
  std::string verb;    // of etcd-rescue: "apply", "snapshot save"
  std::string target;  // the argument that names the data, quoted for a shell; may be empty
  std::vector<CommandOption> options;
  std::string output;  // the file that standard output is redirected to; may be empty

  bool empty() const { return shell.empty() && verb.empty(); }
  // What follows "etcd-rescue" or `shell`, each word quoted for a shell, without the redirection.
  std::vector<std::string> arguments() const;
  // As it is typed in a shell.
  std::string text() const;

  friend bool operator==(const StepCommand& a, const StepCommand& b) {
    return a.text() == b.text();
  }
};
// NOLINTEND(google-explicit-constructor)

// etcd-rescue VERB TARGET OPTIONS
StepCommand RescueCommand(std::string_view verb, std::string target = {},
                          std::vector<CommandOption> options = {});

}  // namespace rescue

template <>
struct fmt::formatter<rescue::StepCommand> : formatter<string_view> {
  auto format(const rescue::StepCommand& command, format_context& context) const {
    return formatter<string_view>::format(command.text(), context);
  }
};
