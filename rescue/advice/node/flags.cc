#include "rescue/advice/node/flags.h"

#include <cctype>
#include <ranges>
#include <sstream>

#include "rescue/common/base/file.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

// etcd's boolean flags, 3.4 to 3.7 (server/etcdmain/config.go, embed/config.go AddFlags).
constexpr std::array<std::string_view, 36> kBooleanFlags = {
    "auto-tls",
    "client-cert-auth",
    "debug",
    "enable-grpc-gateway",
    "enable-log-rotation",
    "enable-pprof",
    "enable-v2",
    "experimental-compact-hash-check-enabled",
    "experimental-distributed-tracing",
    "experimental-enable-distributed-tracing",
    "experimental-enable-lease-checkpoint",
    "experimental-enable-lease-checkpoint-persist",
    "experimental-initial-corrupt-check",
    "experimental-memory-mlock",
    "experimental-stop-grpc-service-on-defrag",
    "experimental-txn-mode-write-with-shared-buffer",
    "compact-hash-check-enabled",
    "enable-distributed-tracing",
    "force-new-cluster",
    "h",
    "help",
    "initial-corrupt-check",
    "initial-election-tick-advance",
    "memory-mlock",
    "peer-auto-tls",
    "peer-client-cert-auth",
    "peer-skip-client-san-verification",
    "pre-vote",
    "proxy-enabled",
    "socket-reuse-address",
    "socket-reuse-port",
    "strict-reconfig-check",
    "txn-mode-write-with-shared-buffer",
    "unsafe-no-fsync",
    "v",
    "version",
};

// Flags that are known to take the next word, even if that looks like a flag: `--name $EMPTY --x=y`.
bool AlwaysTakesValue(std::string_view flag) {
  return flag == "name" || flag.starts_with("initial-cluster") || flag.ends_with("-dir") ||
         flag.ends_with("-urls") || flag.ends_with("-file");
}

// The flag without its dashes; nothing for a word that is none.
std::optional<std::string_view> FlagIn(std::string_view word) {
  if (word.size() < 2 || word[0] != '-') return std::nullopt;
  word.remove_prefix(word[1] == '-' ? 2 : 1);
  if (word.empty() || word[0] == '-' || word[0] == '=') return std::nullopt;
  return word;
}

// Text without what a shell takes away around a value.
std::string_view Unquoted(std::string_view text) {
  text = Trimmed(text);
  const bool quoted = text.size() > 1 && (text.front() == '"' || text.front() == '\'') &&
                      text.back() == text.front();
  return quoted ? text.substr(1, text.size() - 2) : text;
}

}  // namespace

Variables ParseFlags(const std::vector<std::string>& arguments) {
  Variables values;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const auto flag = FlagIn(arguments[i]);
    if (!flag) break;
    const std::size_t equals = flag->find('=');
    if (equals != std::string_view::npos) {
      values[std::string(flag->substr(0, equals))] = std::string(flag->substr(equals + 1));
    } else if (compat::Contains(kBooleanFlags, *flag)) {
      values[std::string(*flag)] = "true";
    } else if (i + 1 < arguments.size() &&
               (AlwaysTakesValue(*flag) || !arguments[i + 1].starts_with("--"))) {
      values[std::string(*flag)] = arguments[++i];
    }
  }
  return values;
}

bool IsTrue(std::string_view value) {
  return value == "true" || value == "1" || value == "t" || value == "T" || value == "TRUE" ||
         value == "True";
}

// Variables can hold one another, each twice: without an end to it, a small file asks for all
// memory there is.
constexpr std::size_t kMostExpanded = std::size_t{16} * kKiB;

std::string ExpandVariables(std::string_view text, const Variables& variables) {
  std::string expanded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '$' || i + 1 == text.size()) {
      expanded.push_back(text[i]);
      continue;
    }
    if (text[i + 1] == '$') {
      expanded.push_back(text[++i]);
      continue;
    }
    const std::size_t close = text[i + 1] == '(' ? text.find(')', i) : std::string_view::npos;
    const auto known = close == std::string_view::npos
                           ? variables.end()
                           : variables.find(std::string(text.substr(i + 2, close - i - 2)));
    if (known == variables.end() || expanded.size() + known->second.size() > kMostExpanded) {
      expanded.push_back('$');
      continue;
    }
    expanded += known->second;
    i = close;
  }
  return expanded;
}

Variables ReadVariableLines(std::string_view text) {
  Variables variables;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    for (std::string more; line.ends_with('\\') && std::getline(lines, more);) {
      line.replace(line.size() - 1, 1, more);
    }
    const std::size_t equals = std::min(line.find('='), line.size());
    std::string_view name = Unquoted(std::string_view(line).substr(0, equals));
    if (name.starts_with('#') || name.starts_with(';') || equals == line.size()) continue;
    name.remove_prefix(name.rfind(' ') + 1);  // "export "
    variables[std::string(name)] = Unquoted(std::string_view(line).substr(equals + 1));
  }
  return variables;
}

std::vector<std::string> SplitAt(std::string_view text, char separator) {
  std::vector<std::string> parts;
  for (const auto part : std::views::split(text, separator)) {
    parts.emplace_back(std::string_view(part));
  }
  return parts;
}

std::vector<std::string> SplitList(std::string_view text) {
  std::vector<std::string> parts = SplitAt(text, ',');
  std::erase(parts, "");
  return parts;
}

namespace {

// Takes a shell's text apart, letter by letter.
class Splitter {
 public:
  Splitter(std::string_view text, Variables variables)
      : text_(text), variables_(std::move(variables)) {}

  std::vector<std::vector<std::string>> Split() {
    while (at_ < text_.size()) Next();
    EndCommand();
    commands_.pop_back();
    return std::move(commands_);
  }
  // With those that the text has set itself.
  const Variables& variables() const { return variables_; }

 private:
  void EndWord() {
    if (word_) commands_.back().push_back(*std::exchange(word_, std::nullopt));
  }
  void EndCommand() {
    EndWord();
    if (commands_.back().empty()) return;
    for (const std::string& word : commands_.back()) {
      if (word == "export") continue;
      const std::size_t equals = word.find('=');
      if (equals == std::string::npos || word.starts_with('-')) break;
      std::string& value = variables_[word.substr(0, equals)];
      // What a command would print is not known.
      if (value.empty() || word.find("$(") == std::string::npos) value = word.substr(equals + 1);
    }
    commands_.emplace_back();
  }
  void Add(std::string_view text) { word_ = word_.value_or("") + std::string(text); }

  void Next() {
    const char c = text_[at_++];
    if (c == quote_) {
      quote_ = '\0';
    } else if (c == '\\' && quote_ != '\'' && at_ < text_.size()) {
      const char escaped = text_[at_++];
      if (escaped != '\n') Add({&escaped, 1});
    } else if (c == '$' && quote_ != '\'') {
      Dollar();
    } else if (quote_ != '\0') {  // NOLINT(bugprone-branch-clone): nothing below counts there
      Add({&c, 1});
    } else if (c == '"' || c == '\'') {
      quote_ = c;
      Add("");
    } else if (c == '#' && !word_) {
      at_ = std::min(text_.find('\n', at_), text_.size());
    } else if (c == '\n' || c == ';' || c == '&' || c == '|') {
      EndCommand();
    } else if (std::isspace(static_cast<unsigned char>(c)) != 0) {
      EndWord();
    } else {
      Add({&c, 1});
    }
  }

  // A variable, or what a shell would run for its output, which is one piece of text here.
  void Dollar() {
    const std::size_t start = at_ - 1;
    const char opens = at_ < text_.size() ? text_[at_] : '\0';
    std::string_view name;
    if (opens == '(') {
      for (int depth = 0; at_ < text_.size();) {
        const char c = text_[at_++];
        depth += c == '(' ? 1 : c == ')' ? -1 : 0;
        if (depth == 0) break;
      }
    } else if (opens == '{') {
      const std::size_t end = std::min(text_.find('}', at_), text_.size());
      name = text_.substr(at_ + 1, end - at_ - 1);
      at_ = std::min(end + 1, text_.size());
    } else if (opens == '@') {
      name = text_.substr(at_++, 1);
    } else {
      while (at_ < text_.size() &&
             (std::isalnum(static_cast<unsigned char>(text_[at_])) != 0 || text_[at_] == '_')) {
        ++at_;
      }
      name = text_.substr(start + 1, at_ - start - 1);
    }
    // "${NAME:-text}" and "${NAME:=text}" are that text where the variable is empty.
    const std::size_t sign = std::min(name.find(":-"), name.find(":="));
    const bool has_text = opens == '{' && sign != std::string_view::npos && !name.contains('$');
    const auto known = variables_.find(std::string(has_text ? name.substr(0, sign) : name));
    std::string value = known == variables_.end() ? "" : known->second;
    if (has_text && value.empty()) value = name.substr(sign + 2);
    if ((known == variables_.end() && !has_text) || value.size() > room_) {
      return Add(text_.substr(start, at_ - start));
    }
    room_ -= value.size();
    if (opens != '@' && (quote_ != '\0' || word_ || opens == '{')) return Add(value);
    // Alone it may be several words, or none.
    if (word_ == "") word_.reset();
    for (const auto& command : SplitCommands(value, {})) {
      for (const auto& word : command) {
        EndWord();
        Add(word);
      }
    }
  }

  std::string_view text_;
  Variables variables_;
  std::size_t at_ = 0;
  char quote_ = '\0';
  std::size_t room_ = kMostExpanded;
  std::optional<std::string> word_;
  std::vector<std::vector<std::string>> commands_{1};
};

using CommandLine = std::vector<std::string>;

bool IsShell(std::string_view program) {
  const std::string name = LastName(program);
  return name == "sh" || name == "bash" || name == "ash" || name == "dash";
}

// Whether the word may stand before a program's name: "env", or an assignment such as "A=b".
bool IsCommandPrefix(const std::string& word) {
  const std::size_t end = word.find_first_of("=-/ ");
  return LastName(word) == "env" || (end != std::string::npos && end > 0 && word[end] == '=');
}

// Returns the shell's first argument that is no option, and whether -c makes that a script's text.
std::pair<CommandLine::const_iterator, bool> FindScript(CommandLine::const_iterator shell,
                                                        CommandLine::const_iterator end) {
  bool is_text = false;
  auto word = shell + 1;
  for (; word != end && (word->starts_with('-') || word->starts_with('+')); ++word) {
    if (word->starts_with("--")) continue;
    is_text = is_text || word->contains('c');
    // As in -euo pipefail.
    if (word->find_first_of("oO") != std::string::npos && word + 1 != end) ++word;
  }
  return {word, is_text};
}

// A script may start itself: `shells` is how many more are looked into.
Start LookInShells(const CommandLine& command, const Variables& variables, int& shells) {
  const auto shell = std::ranges::find_if(command, IsShell);
  if (shell == command.end() || --shells < 0) return {command, variables};
  const auto [script, is_text] = FindScript(shell, command.end());
  if (script == command.end()) return {command, variables};
  std::vector<CommandLine> commands = {CommandLine(script, command.end())};
  Variables known = variables;
  if (is_text) {
    // The words after the text are its $0 and its arguments.
    if (command.end() - script > 1) {
      known["0"] = script[1];
      CommandLine arguments;
      std::transform(script + 2, command.end(), std::back_inserter(arguments), ShellWord);
      known["@"] = fmt::to_string(fmt::join(arguments, " "));
    }
    Splitter splitter(*script, known);
    commands = splitter.Split();
    known = splitter.variables();
  }
  for (const CommandLine& inner : commands) {
    Start start = LookInShells(inner, known, shells);
    if (!ArgumentsOfEtcd(start.command)) continue;
    start.command.insert(start.command.begin(), command.begin(), shell);
    start.is_in_script = true;
    return start;
  }
  return {command, variables};
}

}  // namespace

std::vector<std::vector<std::string>> SplitCommands(std::string_view text,
                                                    const Variables& variables) {
  return Splitter(text, variables).Split();
}

std::size_t FindRunner(const std::vector<std::string>& command) {
  constexpr std::string_view kRunners[] = {"docker", "podman", "nerdctl", "ctr"};
  const auto runner = std::ranges::find_if(
      command, [&](const std::string& word) { return compat::Contains(kRunners, LastName(word)); });
  const auto run = std::find(runner, command.end(), "run");
  return static_cast<std::size_t>(run - command.begin());
}

std::vector<std::string> ContainerOptions(const std::vector<std::string>& command,
                                          std::string_view letter, std::string_view name) {
  std::vector<std::string> values;
  for (std::size_t i = FindRunner(command); i < command.size(); ++i) {
    const std::string& word = command[i];
    const std::string start = fmt::format("{}=", name);
    if (word.starts_with(start)) values.push_back(word.substr(start.size()));
    const bool is_it = word == name || (word == letter && !word.empty());
    if (is_it && i + 1 < command.size()) values.push_back(command[++i]);
  }
  return values;
}

Start WithoutShell(const std::vector<std::string>& command, const Variables& variables) {
  int shells = 16;
  Start start = LookInShells(command, variables, shells);
  const auto arguments = ArgumentsOfEtcd(start.command);
  if (arguments && FindRunner(start.command) == start.command.size()) {
    const auto before =
        std::span(start.command).first(start.command.size() - arguments->size() - 1);
    start.is_in_script = start.is_in_script || !std::ranges::all_of(before, IsCommandPrefix);
  }
  return start;
}

std::optional<std::vector<std::string>> ArgumentsOfEtcd(const std::vector<std::string>& command) {
  const std::size_t runner = FindRunner(command);
  const auto starts_etcd = [&](std::size_t i) {
    const std::string name = LastName(command[i]);
    const bool is_option = command[i].find('=') != std::string::npos;
    const bool has_options = i + 1 < command.size() && command[i + 1].starts_with('-');
    if (i > runner) {
      // Another word may be the value of an option: a name, a volume. An image starts etcd by
      // itself.
      const std::string& before = command[i - 1];
      const bool is_image = (name.starts_with("etcd:") || name.starts_with("etcd@")) &&
                            before != "-v" && before != "--volume";
      const bool is_program = name == "etcd" && !before.starts_with('-');
      return (is_image || is_program) && !is_option && (has_options || i + 1 == command.size());
    }
    if (name != "etcd" || is_option) return false;
    // Its data directory is called like that, too.
    const auto before = std::span(command).first(i);
    return std::ranges::all_of(before, IsCommandPrefix) || before.back() == "exec" || has_options;
  };
  for (std::size_t i = 0; i < command.size(); ++i) {
    if (IsShell(command[i])) break;
    if (!starts_etcd(i)) continue;
    return std::vector(command.begin() + static_cast<std::ptrdiff_t>(i) + 1, command.end());
  }
  return std::nullopt;
}

}  // namespace rescue::node
