#include "rescue/programs/toolbox/corrections.h"

#include <filesystem>
#include <ranges>

#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/toolbox/foreign_options.h"

namespace rescue::cli {
namespace {

const CLI::App& ProgramOf(const CLI::App& command) {
  return command.get_parent() == nullptr ? command : ProgramOf(*command.get_parent());
}

// Returns the commands that the help lists, including "snapshot save".
std::vector<const CLI::App*> PublicCommands(const CLI::App& parent) {
  std::vector<const CLI::App*> commands;
  for (const CLI::App* const command : parent.get_subcommands({})) {
    if (command->get_group().empty()) continue;
    commands.push_back(command);
    std::ranges::copy(PublicCommands(*command), std::back_inserter(commands));
  }
  return commands;
}

std::vector<std::string> LongOptionsOf(const CLI::App& command) {
  std::vector<std::string> names;
  for (const CLI::Option* const option : command.get_options()) {
    for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  }
  return names;
}

// Returns the long options of all our commands and of the other tools.
std::vector<std::string> AllLongOptions(const CLI::App& program) {
  std::vector<std::string> names = {"--help-all"};
  for (const ForeignOption& option : kForeignOptions) {
    if (option.name.starts_with("--")) names.emplace_back(option.name);
  }
  for (const CLI::App* const command : PublicCommands(program)) {
    std::ranges::move(LongOptionsOf(*command), std::back_inserter(names));
  }
  return names;
}

const ForeignOption* FindForeignOption(std::string_view name) {
  const auto* const found = std::ranges::find(kForeignOptions, name, &ForeignOption::name);
  return found == std::end(kForeignOptions) ? nullptr : found;
}

// Two wrong letters turn a short name into any other, so it may only lack or swap letters.
bool IsLikelyMisspelling(std::string typed, std::string option) {
  constexpr std::size_t kMaxShortName = std::string_view("--yes").size();
  if (typed.size() > kMaxShortName) return !option.empty();
  std::ranges::sort(typed);
  std::ranges::sort(option);
  return std::ranges::includes(option, typed);
}

// Returns the option that was probably meant, which may be that of another command or tool, or an
// empty string.
std::string GuessOption(const CLI::App& command, const std::string& typed) {
  if (typed.size() <= 2) return typed;
  std::string name =
      "--" + LowerCase(typed.substr(std::min(typed.find_first_not_of('-'), typed.size())));
  const std::vector<std::string> all = AllLongOptions(ProgramOf(command));
  if (compat::Contains(all, name)) return name;

  const std::vector<std::string> own = LongOptionsOf(command);
  const auto completes = [&](const std::string& option) { return option.starts_with(name); };
  if (std::ranges::count_if(own, completes) == 1) return *std::ranges::find_if(own, completes);
  for (const std::string& closest : {Closest(name, own), Closest(name, all)}) {
    if (IsLikelyMisspelling(name, closest)) return closest;
  }
  return {};
}

bool IsExistingPath(const std::string& word) {
  std::error_code error;
  return std::filesystem::exists(word, error);
}

// Our options take a secret's file, but an operator may type the secret itself.
bool IsAboutSecret(const std::string& option) {
  constexpr std::string_view kParts[] = {"pass",   "pw",    "secret", "pin",
                                         "-token", "--key", "user",   "cred"};
  const std::string name = LowerCase(option);
  return !name.contains("cluster") &&
         std::ranges::any_of(kParts, [&](std::string_view part) { return name.contains(part); });
}

bool NamesSecretSource(const std::string& value) {
  constexpr std::string_view kSources[] = {"-", "prompt", "tpm", "credential"};
  return compat::Contains(kSources, value) || IsExistingPath(value);
}

bool IsUrlWithCredentials(std::string_view value) {
  return value.contains("://") && value.find_first_of("@?") != std::string_view::npos;
}

class ArgumentCorrector {
 public:
  ArgumentCorrector(const CLI::App& command, std::span<const std::string> words)
      : command_(command), rest_(words) {}

  Correction Run() && {
    bool options_ended = false;
    while (!rest_.empty()) {
      const std::string word = TakeWord();
      if (options_ended || !IsOption(word)) {
        AddOperand(word);
      } else if (word == "--") {
        options_ended = true;
      } else {
        AddOption(word);
      }
    }
    return std::move(result_);
  }

 private:
  std::string TakeWord() { return std::exchange(rest_, rest_.subspan(1)).front(); }
  bool IsOperandNext() const { return !rest_.empty() && !IsOption(rest_.front()); }

  const CLI::Option* FindOwn(std::string_view name) const {
    return name.empty() ? nullptr : command_.get_option_no_throw(std::string(name));
  }

  // A password may begin with a dash.
  void TakeValue(Argument& argument) {
    if (argument.value || rest_.empty()) return;
    const bool may_be_secret =
        IsAboutSecret(argument.option) && FindOwn(OptionName(rest_.front())) == nullptr;
    if (IsOperandNext() || may_be_secret) argument.value = TakeWord();
  }

  // Skips the next word if it may be the option's value, and so a secret. A path is an operand.
  void SkipPossibleValue(Argument argument) {
    if (argument.value || rest_.empty() || IsExistingPath(rest_.front())) return;
    TakeValue(argument);
    if (argument.value) result_.is_complete = false;
  }

  void Reject(std::string problem) {
    result_.problems.push_back(std::move(problem));
    result_.is_complete = false;
  }

  void AddOperand(const std::string& word) {
    const auto positionals =
        command_.get_options([](const CLI::Option* option) { return option->get_positional(); });
    const std::string shown = IsUrlWithCredentials(word) ? "URL" : word;
    if (!positionals.empty() && ++operands_ <= positionals.front()->get_items_expected_max()) {
      result_.arguments.push_back({"", shown});
    } else if (FindOwn("--secret") != nullptr && !IsExistingPath(word)) {
      Reject("unexpected argument (not shown, because it may be a secret)");
    } else {
      Reject(fmt::format("unexpected argument \"{}\"", Printable(shown)));
    }
  }

  void AddOption(const std::string& word) {
    Argument typed{OptionName(word)};
    std::string meant =
        FindOwn(typed.option) != nullptr ? typed.option : GuessOption(command_, typed.option);
    // In "-wjson", the value follows the letter.
    if (!word.starts_with("--") && (meant.empty() || word.starts_with("-wjson"))) {
      meant = typed.option = word.substr(0, 2);
    }
    if (word.size() > typed.option.size()) {
      typed.value = word.substr(typed.option.size() + (word[typed.option.size()] == '=' ? 1 : 0));
      typed.is_joined = true;
    }
    if (const CLI::Option* const own = FindOwn(meant)) {
      AddAs(*own, meant, std::move(typed));
    } else if (meant == "--help-all") {
      AddAs(*command_.get_help_ptr(), meant, std::move(typed));
    } else if (const ForeignOption* const foreign = FindForeignOption(meant)) {
      Translate(*foreign, std::move(typed));
    } else {
      RejectOption(meant, std::move(typed));
    }
  }

  // Adds the typed option as the command's `option`, which is spelled `name`.
  void AddAs(const CLI::Option& option, const std::string& name, Argument argument) {
    const std::string typed = std::exchange(argument.option, name);
    if (typed != name) {
      result_.problems.push_back(fmt::format("unknown option {} (did you mean {}?)", typed, name));
    }
    const bool is_secret = IsAboutSecret(typed) || IsAboutSecret(name);
    if (option.get_items_expected_max() == 0) {
      if (is_secret && argument.value) return Reject(name + " takes no value");
      if (is_secret) SkipPossibleValue(argument);
    } else {
      TakeValue(argument);
      if (!argument.value || IsUrlWithCredentials(*argument.value) ||
          (is_secret && !NamesSecretSource(*argument.value))) {
        const std::string type = option.get_type_name();
        argument.value = type.substr(0, type.find(':'));  // CLI11 appends the valid values
      }
    }
    if (name != "--peer-url") return result_.arguments.push_back(std::move(argument));
    // etcd separates several URLs with commas.
    for (const auto url : std::views::split(*argument.value, ',')) {
      result_.arguments.push_back({name, std::string(url.begin(), url.end()), argument.is_joined});
    }
  }

  void Translate(const ForeignOption& foreign, Argument typed) {
    if (foreign.takes_value) TakeValue(typed);
    std::string equivalent(foreign.equivalent);
    if (typed.value == "json" && (equivalent == "--json" || equivalent == "--out")) {
      equivalent = "--json";
      typed.value.reset();
    } else if (equivalent == "--json") {
      equivalent.clear();
    }
    if (const CLI::Option* const own = FindOwn(equivalent)) {
      AddAs(*own, equivalent, std::move(typed));
    } else if (foreign.why_unneeded.empty()) {
      const bool is_ours = equivalent.empty() || !CommandsWith(std::string(foreign.name)).empty();
      RejectOption(is_ours ? std::string(foreign.name) : equivalent, std::move(typed));
    } else {
      result_.problems.push_back(
          fmt::format("unknown option {} (omit it: {})", typed.option, foreign.why_unneeded));
    }
  }

  std::vector<std::string> CommandsWith(const std::string& option) const {
    std::vector<std::string> names;
    if (option.empty()) return names;
    for (const CLI::App* const other : PublicCommands(ProgramOf(command_))) {
      if (other->get_option_no_throw(option) != nullptr) names.push_back(CommandName(*other));
    }
    return names;
  }

  void RejectOption(const std::string& meant, Argument typed) {
    constexpr std::size_t kMaxNamed = 5;
    std::string problem = "unknown option " + Printable(typed.option, 40);
    std::vector<std::string> owners = CommandsWith(meant);
    if (owners.empty()) {
      SkipPossibleValue(std::move(typed));
      return Reject(std::move(problem));
    }
    if (TakesValue(ProgramOf(command_), meant)) TakeValue(typed);
    if (owners.size() > kMaxNamed) {
      owners.resize(kMaxNamed);
      owners.back() = "other commands";
    }
    Reject(fmt::format("{} ({} is an option of {})", problem, meant == typed.option ? "it" : meant,
                       JoinWithAnd(owners)));
  }

  const CLI::App& command_;
  std::span<const std::string> rest_;
  int operands_ = 0;
  Correction result_;
};

}  // namespace

bool Correction::Has(std::string_view option) const {
  return compat::Contains(arguments, option, &Argument::option);
}

void Correction::Remove(std::string_view option) {
  std::erase_if(arguments, [&](const Argument& argument) { return argument.option == option; });
}

Correction CorrectArguments(const CLI::App& command, std::span<const std::string> words) {
  return ArgumentCorrector(command, words).Run();
}

std::string FormatCommand(const CLI::App& command, std::span<const Argument> arguments) {
  std::string line = "etcd-rescue " + CommandName(command);
  for (const auto& [option, value, is_joined] : arguments) {
    if (!option.empty()) line += " " + option;
    if (!value) continue;
    const bool looks_like_option = option.empty() && IsOption(*value);
    line += (is_joined ? "=" : " ") + ShellWord(looks_like_option ? "./" + *value : *value);
  }
  return line;
}

std::string CommandName(const CLI::App& command) {
  if (command.get_parent() == nullptr) return {};
  const std::string parent = CommandName(*command.get_parent());
  return parent.empty() ? command.get_name() : parent + " " + command.get_name();
}

bool IsOption(std::string_view word) {
  return word.size() > 1 && word.front() == '-' && (word[1] < '0' || word[1] > '9');
}

std::string OptionName(std::string_view word) {
  constexpr std::string_view kNameCharacters =
      "-_0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  return std::string(word.substr(0, word.find_first_not_of(kNameCharacters)));
}

bool TakesValue(const CLI::App& program, const std::string& option) {
  if (const ForeignOption* const foreign = FindForeignOption(option)) return foreign->takes_value;
  return std::ranges::any_of(PublicCommands(program), [&](const CLI::App* command) {
    const CLI::Option* const own = command->get_option_no_throw(option);
    return own != nullptr && own->get_items_expected_max() > 0;
  });
}

}  // namespace rescue::cli
