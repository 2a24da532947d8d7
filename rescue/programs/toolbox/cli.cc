#include "rescue/programs/toolbox/cli.h"

#include <unistd.h>

#include <iostream>
#include <sstream>

#include "rescue/common/base/exception.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/live/local/remote_mounts.h"
#include "rescue/programs/shared/output.h"
#include "rescue/programs/shared/progress_line.h"
#include "rescue/programs/toolbox/corrections.h"
#include "rescue/programs/toolbox/static_help.h"
#include "rescue/programs/toolbox/usage_error.h"
#include "rescue/programs/toolbox/words.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {
namespace {

constexpr const char* kFooter = R"(
Run `etcd-rescue help COMMAND` for a command's options and examples.

Exit codes:
   0 success, or already repaired
   1 diagnose or check found a problem, or an error that has no other code
   2 usage error
   3 disk not found or ambiguous
   4 cannot unlock the disk
   5 LUKS header or volume rejected
   6 data too corrupt for the chosen strategy
   7 refused: in use (also by a healthy cluster), no space, not confirmed
   8 apply failed and was rolled back
   9 unfinished undo journal found
  10 verification failed after apply)";

// Returns the first help screen: the diagnosis, then the commands that repair.
std::string Overview() {
  const auto line = [](const Command& command) {
    return fmt::format("  etcd-rescue {:<9} {}\n", command.name, command.help);
  };
  std::string text = "Usage: etcd-rescue COMMAND [OPTIONS] [DIRECTORY]\n\nStart here:\n" +
                     line(kDiagnoseCommand) + "\nThen repair:\n";
  for (const Command& command : {kPlanCommand, kApplyCommand, kUndoCommand, kNextCommand,
                                 kRejoinCommand, kDeletedCommand, kWizardCommand}) {
    text += line(command);
  }
  return text + "\nBefore an outage:\n" + line(kCheckCommand) +
         "\nRun `etcd-rescue help COMMAND` for a command's options and examples.\n"
         "Run `etcd-rescue --help-all` for all commands and the exit codes.";
}

// --peer-url takes several, and would take the directory behind them, too.
void NameDirectoryAfterUrls(std::vector<std::string>& typed) {
  bool is_url = false;
  for (std::size_t i = 0; i < typed.size(); ++i) {
    const std::string& word = typed[i];
    if (word.starts_with('-')) {
      is_url = word.starts_with("--peer-url=");
      if (word == "--peer-url") is_url = ++i < typed.size();
    } else if (is_url && !word.contains("://")) {
      typed.insert(typed.begin() + static_cast<std::ptrdiff_t>(i), "--data-dir");
      return;
    }
  }
}

// "help plan" and "version", as people type them.
std::vector<std::string> ReadWords(int argc, const char* const* argv) {
  std::vector<std::string> typed(argv + 1, argv + argc);
  if (typed.empty()) return typed;
  if (typed.front() == "version") typed.front() = "--version";
  if (typed.front() == "help") {
    typed.erase(typed.begin());
    typed.emplace_back("--help");
  }
  NameDirectoryAfterUrls(typed);
  return typed;
}

// As much of it as fits, up to the end of a clause; all of it when that is nothing.
std::string FirstWords(const std::string& text, std::size_t width) {
  if (text.size() <= width) return text;
  for (const char* const ends : {"; ", ": ", ", ", " ("}) {
    const std::size_t end = text.rfind(ends, width);
    if (end != std::string::npos) return text.substr(0, end);
  }
  return text;
}

// Help for 80 columns, without CLI11's notes on which options exclude each other: using both says
// so. Without --help-all it fits on a screen: what is used every day, each in a line.
class Help final : public CLI::Formatter {
 public:
  explicit Help(bool all) : all_(all) {}

  std::string make_help(const CLI::App* app, std::string name,
                        CLI::AppFormatMode mode) const override {
    if (all_) return Formatter::make_help(app, std::move(name), mode);
    if (app->get_parent() == nullptr) return Overview() + "\n";
    std::string lines =
        fmt::format("{}\n{}\n", app->get_description(), Trimmed(make_usage(app, name)));
    std::string output;  // how it is said comes last
    for (const CLI::Option* const option : app->get_options()) {
      if (option->get_group().empty() || option->get_group().starts_with(kForExperts) ||
          option == app->get_help_ptr()) {
        continue;
      }
      (option->get_group() == kOutput ? output : lines) +=
          make_option(option, option->get_positional());
    }
    for (const CLI::App* const command : app->get_subcommands({})) {
      lines += Described(command->get_name(), command->get_description(), 22);
    }
    output += Described("--help-all", "show all options with their full descriptions", 22);
    // The examples, and not what stands below them.
    std::string footer = app->get_footer();
    const std::size_t last = footer.rfind("\n  ");
    if (last != std::string::npos)
      footer.resize(std::min(footer.find('\n', last + 1), footer.size()));
    return fmt::format("{}{}{}\n", lines, output, footer);
  }
  std::string make_option(const CLI::Option* option, bool is_positional) const override {
    std::string value = option->get_type_name();
    if (value.starts_with("TEXT:")) value.erase(0, 5);
    value.resize(std::min(value.find(':'), value.size()));  // how it is checked
    std::string name = make_option_name(option, is_positional);
    if (!is_positional && option->get_items_expected_max() > 0) name += " " + value;
    return Described(name,
                     option->get_description() + (option->get_required() ? " (required)" : ""),
                     all_ ? 30 : 22);
  }
  std::string make_subcommand(const CLI::App* command) const override {
    return Described(command->get_name(), command->get_description(), 16);
  }

 private:
  std::string Described(const std::string& name, const std::string& text,
                        std::size_t column) const {
    std::string line = fmt::format("  {:<{}}", name, column - 2);
    std::string lines;
    if (name.size() + (all_ ? 4 : 3) > column) {
      lines = "  " + name + "\n";
      line.assign(column, ' ');
    }
    const std::size_t width = 80 - column;
    for (const auto& part : Wrapped(all_ ? text : FirstWords(text, width), width)) {
      lines += std::exchange(line, std::string(column, ' ')) + part + "\n";
    }
    return lines;
  }

  bool all_;
};

// The indented lines of a help text are examples, or have a description after a gap.
report::TextLines HelpLines(std::string_view help) {
  report::TextLines lines;
  for (const Prose& line : SplitLines(Trimmed(help))) {
    const std::string& text = line.text();
    const std::size_t gap = std::min(text.find("  ", 3), text.size());
    const std::size_t fixed = text.starts_with(' ') ? gap : 0;
    lines.emplace_back(AsCommand(text.substr(0, fixed)) + text.substr(fixed)).wraps_in_files = true;
  }
  return lines;
}

// Joins the sentences below a command's examples into one paragraph, which is wrapped later.
std::string FooterOf(const Command& command) {
  std::string footer = std::string("\nExamples:") + command.examples;
  const std::size_t paragraph = footer.find('\n', footer.rfind("\n  ") + 1);
  if (paragraph != std::string::npos)
    std::ranges::replace(std::span(footer).subspan(paragraph + 1), '\n', ' ');
  return footer;
}

// The table as CLI11 has it; `chosen` is set by a parse. `all`: options for experts are shown, too.
void Declare(CLI::App& app, bool all, std::function<int(const Typed&)>& chosen) {
  app.formatter(std::make_shared<Help>(all));
  app.footer(kFooter);
  app.require_subcommand(1);
  const std::pair<const char*, std::vector<Command>> groups[] = {
      {"Recovery",
       {kDiagnoseCommand, kInspectCommand, kPlanCommand, kApplyCommand, kVerifyCommand,
        kUndoCommand, kRejoinCommand, kDeletedCommand, kWizardCommand}},
      {"After a recovery", {kNextCommand, kReportCommand}},
      {"Inspection",
       {kCheckCommand, kHashCommand, kStatusCommand, kMembersCommand, kKeysCommand,
        kCompareCommand}},
      {"Backups", {kBackupsCommand, kSnapshotSaveCommand, kInitializeCommand}},
      {"Disks", {kDisksCommand}},
      {"", {kReadStoreCommand}},
      {"Jobs", {kRunCommand, kServeCommand, kSealSecretCommand, kDeriveKeyCommand}}};
  for (const auto& [group, commands] : groups) {
    for (const Command& command : commands) {
      std::string name = command.name;
      CLI::App* parent = &app;
      if (const std::size_t space = name.find(' '); space != std::string::npos) {
        parent = app.add_subcommand(name.substr(0, space), "save a snapshot of a member")
                     ->require_subcommand(1)
                     ->group(group);
        name.erase(0, space + 1);
      }
      CLI::App* const added = parent->add_subcommand(name, command.help);
      if (parent == &app) added->group(group);
      if (*command.examples != '\0') added->footer(FooterOf(command));
      added->callback([&chosen, run = command.declare(*added)] { chosen = run; });
      if (kIsOneFile) HideDisksInHelp(*added);
      if (!all) continue;
      for (CLI::Option* const option : added->get_options()) {
        const std::string shown = option->get_group();
        if (shown.starts_with(kForExperts)) option->group(shown.substr(kForExperts.size()));
      }
    }
  }
}

// Pasted from the help, with a word in it that stands for something: "--journal DIR",
// "--from s3://BUCKET/PREFIX".
Status RefuseStandIns(const CLI::App& app) {
  for (const CLI::App* const command : app.get_subcommands()) {
    RETURN_IF_ERROR(RefuseStandIns(*command));
    for (const CLI::Option* const option : command->get_options()) {
      std::string word = option->get_type_name();
      const auto& typed = option->results();
      const bool names_bucket = std::ranges::any_of(
          typed, [](const std::string& each) { return each.contains("://BUCKET"); });
      if (names_bucket) word = "BUCKET";
      if (word.empty() || (!names_bucket && !compat::Contains(typed, word))) continue;
      return Fail(ErrorKind::kUsage, "stand-in",
                  fmt::format("{} {}: {} is a placeholder; replace it with your own value",
                              option->get_name(), word, word),
                  fmt::format("{}: {}", option->get_name(), option->get_description()));
    }
  }
  return {};
}

// The wizard and the server have a terminal to themselves, and so has a job with consoles.
bool ShowsProgress(const std::vector<std::string>& typed) {
  constexpr std::string_view kCommands[] = {"wizard", "serve"};
  constexpr std::string_view kOptions[] = {"--json", "--progress", "--console", "--quiet", "-q"};
  return !compat::Contains(kCommands, typed.front()) &&
         std::ranges::none_of(typed, [&](std::string_view word) {
           return compat::Contains(kOptions, word.substr(0, word.find('=')));
         });
}

// Prints the error, and returns the exit code.
int RejectUsage(const UsageError& error, const std::vector<std::string>& typed) {
  if (compat::Contains(typed, "--json")) {
    const auto document = report::FrameJson(OptionName(typed.front()), Fail(AsError(error)));
    Console(STDOUT_FILENO).Document(JsonText(document));
  }
  Console(STDERR_FILENO).Lines(UsageLines(error));
  return static_cast<int>(ErrorKind::kUsage);
}

}  // namespace

int Main(int argc, const char* const* argv, std::string_view commit) {
  GuardProcess();
  SetPathGuard(host::MayTouch);
  SetProgramPath(argv[0]);
  std::vector<std::string> typed = ReadWords(argc, argv);
  const bool all = compat::Contains(typed, "--help-all");
  std::ranges::replace(typed, "--help-all", "--help");
  if (typed.empty()) {
    Console(STDERR_FILENO).Lines(HelpLines(Overview()));
    return static_cast<int>(ErrorKind::kUsage);
  }
  CLI::App app{"Finds out why etcd is down, and repairs it.", "etcd-rescue"};
  app.set_version_flag(
      "--version", fmt::format("etcd-rescue {}{}\n"
                               "supports data directories and backups{}",
                               RESCUE_VERSION, commit.empty() ? "" : fmt::format(" ({})", commit),
                               kIsOneFile ? "" : ", encrypted disks and TPMs"));
  std::function<int(const Typed&)> chosen;
  Declare(app, all, chosen);
  const std::string& first = typed.front();
  if (const auto unknown = FindUnknownCommand(app, typed)) return RejectUsage(*unknown, typed);
  const bool as_json = compat::Contains(typed, "--json");
  try {
    app.parse(std::vector<std::string>(typed.rbegin(), typed.rend()));
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() != 0) return RejectUsage(ExplainParseError(app, typed, error), typed);
    std::ostringstream help;  // or the version
    app.exit(error, help);
    // run --schema has printed its own output.
    if (help.view().empty()) return std::cout.flush() ? 0 : static_cast<int>(ErrorKind::kOther);
    return Finish({}, /*has_written=*/false,
                  [&](Console& out) { out.Lines(HelpLines(help.str())); });
  }
  const auto fail = [&](const Status& status) {
    return Finish(status, /*has_written=*/false, [&](Console& out) {
      if (as_json) out.Document(JsonText(report::FrameJson(first, status)));
    });
  };
  if (const Status meant = RefuseStandIns(app); !meant) return fail(meant);
  try {
    std::optional<ProgressLine> progress;
    if (ShowsProgress(typed)) progress.emplace();
    return chosen({app, typed});
  } catch (const std::exception& exception) {
    // Whatever was open has been closed on the way.
    return fail(Fail(ErrorFromException(exception)));
  }
}

}  // namespace rescue::cli
