#include "rescue/common/base/step_command.h"

#include "rescue/common/base/base.h"

namespace rescue {
namespace {

std::string QuotedValue(const CommandOption& option) {
  return option.value.empty() ? "" : ShellWord(option.value);
}

}  // namespace

Prose FormatOptions(std::span<const CommandOption> options) {
  std::vector<Prose::Piece> pieces;
  for (const CommandOption& option : options) {
    if (!pieces.empty()) pieces.push_back({" "});
    pieces.push_back({.text = option.name, .is_option = true});
    if (option.value.empty()) continue;
    pieces.push_back({(option.name.ends_with('=') ? "" : " ") + QuotedValue(option)});
  }
  return Prose(pieces);
}

StepCommand::StepCommand() = default;
StepCommand::StepCommand(std::string shell_text) : shell(std::move(shell_text)) {}
StepCommand::StepCommand(const char* shell_text) : shell(shell_text) {}
StepCommand::StepCommand(const StepCommand&) = default;
StepCommand::StepCommand(StepCommand&&) noexcept = default;
StepCommand& StepCommand::operator=(const StepCommand&) = default;
StepCommand& StepCommand::operator=(StepCommand&&) noexcept = default;
StepCommand::~StepCommand() = default;

std::vector<std::string> StepCommand::arguments() const {
  std::vector<std::string> words = {verb, target};
  for (const CommandOption& option : options) {
    words.push_back(option.name);
    if (!option.name.ends_with('=')) words.emplace_back();
    words.back() += QuotedValue(option);
  }
  std::erase(words, "");
  return words;
}

std::string StepCommand::text() const {
  std::string text = verb.empty() ? shell : "etcd-rescue";
  for (const std::string& word : arguments()) text += " " + word;
  return output.empty() ? text : text + " > " + ShellWord(output);
}

StepCommand RescueCommand(std::string_view verb, std::string target,
                          std::vector<CommandOption> options) {
  StepCommand command;
  command.verb = verb;
  command.target = std::move(target);
  command.options = std::move(options);
  return command;
}

}  // namespace rescue
