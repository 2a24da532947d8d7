#include "rescue/programs/toolbox/usage_error.h"

#include <filesystem>

#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/toolbox/corrections.h"
#include "rescue/programs/toolbox/suggestions.h"

namespace rescue::cli {
namespace {

constexpr const char* kListCommands = "run `etcd-rescue help` to list the commands";

std::vector<std::string> SubcommandNames(const CLI::App& parent) {
  std::vector<std::string> names;
  for (const CLI::App* const command : parent.get_subcommands({})) {
    names.push_back(command->get_name());
  }
  return names;
}

// Removes a command's name from the front of `words`. Returns the program itself if there is none.
const CLI::App& TakeCommand(const CLI::App& parent, std::span<const std::string>& words) {
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): no command is a temporary
  if (words.empty() || !compat::Contains(SubcommandNames(parent), words.front())) return parent;
  const CLI::App& command = *parent.get_subcommand(words.front());
  words = words.subspan(1);
  return TakeCommand(command, words);
}

// etcdctl also takes options before the command. Moves them behind it, and returns whether there
// were any.
bool MoveOptionsBehindCommand(const CLI::App& program, std::vector<std::string>& words) {
  std::span<const std::string> rest = words;
  const CLI::App& parent = TakeCommand(program, rest);
  const std::vector<std::string> names = SubcommandNames(parent);
  if (names.empty() || rest.empty() || !IsOption(rest.front())) return false;
  const auto options = words.end() - std::ssize(rest);
  for (auto word = options + 1; word != words.end(); ++word) {
    const std::string& previous = *(word - 1);
    if (IsOption(*word) || (IsOption(previous) && TakesValue(program, previous))) continue;
    std::vector<std::string> command(words.begin(), options);
    command.insert(command.end(), word, words.end());
    if (!compat::Contains(names, *word) && !SuggestCommands(program, command)) continue;
    std::rotate(options, word, std::find_if(word, words.end(), IsOption));
    return true;
  }
  return false;
}

UsageError ExplainMissingCommand(const CLI::App& parent, std::span<const std::string> words) {
  if (parent.get_parent() != nullptr) {
    return {{fmt::format("{0} needs a subcommand; did you mean {0} {1}?", parent.get_name(),
                         SubcommandNames(parent).front())}};
  }
  const std::string option = OptionName(words.front());
  const std::string meant = LowerCase(option) == "-v" && words.size() == 1
                                ? "--version"
                                : Closest(option, {"--help", "--help-all", "--version"});
  if (!meant.empty()) return {{fmt::format("unknown option {} (did you mean {}?)", option, meant)}};
  const CLI::App& diagnose = *parent.get_subcommand("diagnose");
  const Correction typed = CorrectArguments(diagnose, words);
  // An operand may be a mistyped command.
  return {{"the first argument must be a command"},
          typed.is_complete && !typed.Has("") ? AsCommand(FormatCommand(diagnose, typed.arguments))
                                              : kListCommands};
}

// etcdutl and etcdctl take the snapshot as an operand, which is the data directory here.
// Returns the option that the operand was given, or an empty string.
std::string NameSnapshotOperand(const CLI::App& command, Correction& typed) {
  const bool saves = command.get_name() == "save";
  const bool restores = command.get_option_no_throw("--to-revision") != nullptr;
  std::string option = saves ? "--out" : "--from";
  if ((!saves && !restores) || typed.Has(option)) return {};
  const auto snapshot = std::ranges::find_if(typed.arguments, [&](const Argument& argument) {
    std::error_code error;
    return argument.option.empty() && !std::filesystem::is_directory(*argument.value, error) &&
           (argument.value->ends_with(".db") || (typed.Has("--data-dir") && !typed.Has("--disk")));
  });
  if (snapshot == typed.arguments.end()) return {};
  snapshot->option = option;
  return option;
}

// Adds each missing option with a placeholder.
void AddRequiredOptions(const CLI::App& command, Correction& typed) {
  const auto add = [&](const CLI::Option& option) {
    if (typed.Has(option.get_name())) return;
    typed.arguments.push_back({option.get_name()});
    if (option.get_items_expected_max() > 0) typed.arguments.back().value = option.get_type_name();
  };
  for (const CLI::Option* const option : command.get_options()) {
    if (option->get_required()) add(*option);
    if (!typed.Has(option->get_name())) continue;
    for (const CLI::Option* const needed : option->get_needs()) add(*needed);
  }
}

// Returns an empty string if the command's help has no example.
std::string FirstExample(const CLI::App& command) {
  const std::string examples = command.get_footer();
  const std::size_t begin = examples.find("etcd-rescue ");
  if (begin == std::string::npos) return {};
  std::string example;
  for (const Prose& line : SplitLines(examples.substr(begin))) {
    example += Trimmed(line.text());
    if (!example.ends_with('\\')) break;
    example.pop_back();
  }
  return example;
}

}  // namespace

report::TextLines UsageLines(const UsageError& error) {
  report::TextLines lines;
  for (const std::string& problem : error.problems) lines.emplace_back("error: ", problem);
  for (const auto& [command, purpose] : error.alternatives) {
    lines.emplace_back("  # ", purpose);
    lines.emplace_back("  ", AsCommand(command));
  }
  for (const std::string& note : error.notes) lines.emplace_back("note: ", note);
  if (!error.hint.empty()) lines.emplace_back("  what next: ", error.hint);
  return lines;
}

Error AsError(const UsageError& error) {
  std::string hint = error.hint;
  for (const auto& [command, purpose] : error.alternatives) {
    hint += (hint.empty() ? "" : ", or ") + command;
  }
  return {ErrorKind::kUsage, "usage", fmt::format("{}", fmt::join(error.problems, "; ")),
          hint.empty() ? kListCommands : hint};
}

std::optional<UsageError> FindUnknownCommand(const CLI::App& program,
                                             std::vector<std::string> words) {
  if (words.front().starts_with('-')) return std::nullopt;
  std::erase(words, "--help");
  if (auto suggestion = SuggestCommands(program, words)) return suggestion;
  const std::vector<std::string> names = SubcommandNames(program);
  if (compat::Contains(names, words.front())) return std::nullopt;
  const std::string closest = Closest(words.front(), names);
  return UsageError{
      {fmt::format("unknown command \"{}\"; {}", Printable(words.front(), 40),
                   closest.empty() ? kListCommands : "did you mean " + closest + "?")}};
}

UsageError ExplainParseError(const CLI::App& program, std::vector<std::string> words,
                             const CLI::ParseError& error) {
  const bool was_misplaced = MoveOptionsBehindCommand(program, words);
  if (auto suggestion = SuggestCommands(program, words)) return *std::move(suggestion);
  std::span<const std::string> arguments = words;
  const CLI::App& command = TakeCommand(program, arguments);
  if (!SubcommandNames(command).empty()) return ExplainMissingCommand(command, arguments);

  Correction typed = CorrectArguments(command, arguments);
  if (was_misplaced) {
    typed.problems.insert(typed.problems.begin(), "options must come after the command");
  }
  const bool has_extras = dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr;
  // In "apply --data-dir DIR snapshot.db", CLI11 takes the snapshot for an extra argument.
  if (const std::string option = NameSnapshotOperand(command, typed);
      !option.empty() && typed.problems.empty() && has_extras) {
    typed.problems = {"a snapshot must be named with " + option};
  }
  UsageError usage{typed.problems,
                   fmt::format("run `etcd-rescue help {}` for usage", CommandName(command))};
  if (usage.problems.empty()) {
    // CLI11 would print extra arguments backwards, and one of them may be a secret.
    usage.problems = {has_extras ? "too many arguments" : error.what()};
    if (error.get_name() != "RequiredError" && error.get_name() != "RequiresError") return usage;
  }
  if (arguments.empty() && !FirstExample(command).empty()) {
    usage.hint = "follow this example: " + AsCommand(FirstExample(command));
  } else if (typed.is_complete) {
    AddRequiredOptions(command, typed);
    // A guess must not be carried out without showing its plan.
    if (compat::Contains(arguments, "--yes")) typed.Remove("--yes");
    usage.hint = AsCommand(FormatCommand(command, typed.arguments));
  }
  return usage;
}

}  // namespace rescue::cli
