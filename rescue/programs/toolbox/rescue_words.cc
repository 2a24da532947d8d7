#include "rescue/programs/toolbox/rescue_words.h"

#include <filesystem>

#include "rescue/common/base/command.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/toolbox/whole_command.h"

namespace rescue::cli {
namespace {

// Returns the typed arguments that `verb` takes too and that `way` does not replace. Each has a
// space before it.
std::string RepeatArguments(const Typed& line, const std::vector<std::string>& words,
                            const char* verb, std::span<const CommandOption> way = {}) {
  const CLI::App* const typed = line.program.get_subcommand(words.front());
  const CLI::App* const other = line.program.get_subcommand(verb);
  std::string repeated;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::string name = words[i].substr(0, words[i].find('='));
    const CLI::Option* const option =
        name.starts_with('-') ? typed->get_option_no_throw(name) : nullptr;
    const bool has_value =
        option != nullptr && option->get_items_expected_max() > 0 && name == words[i];
    const bool says_how = name == "--yes" || name == "--json" || name == "--quick" ||
                          name == "-v" || name == "--verbose" || name == "--dry-run";
    const bool decided = option != nullptr && IsReplaced(name, way);
    const bool keep =
        !says_how && !decided && (option == nullptr || other->get_option_no_throw(name) != nullptr);
    if (keep) repeated += " " + ShellWord(words[i]);
    if (!has_value) continue;
    // An option that may be repeated takes all that follows, up to the next one.
    do {
      if (++i < words.size() && keep) repeated += " " + ShellWord(words[i]);
    } while (option->get_allow_extra_args() && i + 1 < words.size() &&
             !words[i + 1].starts_with('-'));
  }
  return repeated;
}

std::string Repeat(const Typed& line, const std::vector<std::string>& words, const char* verb,
                   std::span<const CommandOption> way = {}) {
  return fmt::format("etcd-rescue {}{}", verb, RepeatArguments(line, words, verb, way));
}

// Makes the paths absolute, because a saved plan may be applied from another directory.
void NameInFull(session::Request& request) {
  std::string source = request.change.source.name();
  std::vector<std::string*> paths = {&request.journal_directory, &source};
  if (request.disk) {
    paths.push_back(&request.disk->name);
  } else {
    paths.insert(paths.end(), {&request.data_directory, &request.log_directory});
  }
  for (std::string* const path : paths) {
    std::error_code error;
    if (!std::filesystem::exists(*path, error)) continue;
    *path = std::filesystem::absolute(*path, error).lexically_normal();
  }
  request.change.source.SetName(std::move(source));
}

}  // namespace

report::NextCommands CommandsForSameData(const Typed& typed, const std::vector<std::string>& line) {
  return {
      Repeat(typed, line, "plan"), Repeat(typed, line, "apply"),
      Repeat(typed, line, "undo"), Repeat(typed, line, "report"),
      Repeat(typed, line, "next"), "etcd-rescue plan" + RepeatArguments(typed, line, "diagnose")};
}

std::string WordsForSameData(const Typed& typed, const std::vector<std::string>& line) {
  return std::string(Trimmed(RepeatArguments(typed, line, "diagnose")));
}

RescueWords CompleteWords(RescueWords words, const Typed& typed) {
  std::vector<std::string> line = typed.words;
  const std::vector<std::string> named = words.places.directories;
  NameTheOnly(words.places);
  words.is_guess = words.places.directories != named;
  if (words.is_guess) line.push_back(words.places.directories.front());
  const CLI::Option* const strategy =
      typed.program.get_subcommand(line.front())->get_option_no_throw("--strategy");
  words.has_strategy = strategy != nullptr && strategy->count() > 0;
  words.next = CommandsForSameData(typed, line);
  words.places.request.disk_words = WordsForSameData(typed, line);
  if (!words.apply_plan_file.empty()) words.next.apply = words.apply_plan_file;
  if (!words.out.empty()) words.next.apply.clear();  // the file is for that
  words.without = [&typed, line](const char* verb, std::span<const CommandOption> way) {
    return Repeat(typed, line, verb, way);
  };
  return words;
}

Result<session::Request> RequestFor(session::Command command, const RescueWords& words) {
  if (!words.plan_file) return Fail(words.plan_file.error());
  // A script may run on another machine than it was meant for.
  if (words.is_guess && words.yes && !words.is_dry_run) {
    return Fail(ErrorKind::kUsage, "no-target",
                "--yes requires an explicit target, and none was given",
                "specify the data directory on the command line");
  }
  ASSIGN_OR_RETURN(auto request, MakeRequest(words.places));
  request.command = command;
  request.is_unattended = words.yes;
  if (!words.out.empty()) NameInFull(request);
  if (!words.hash_at.empty()) {
    char* end = nullptr;
    auto& at = request.hash_at.emplace();
    at.revision = std::strtoull(words.hash_at.c_str(), &end, 10);
    if (*end == ':') at.compact_revision = std::strtoull(end + 1, &end, 10);
    if (*end != '\0') {
      return Fail(ErrorKind::kUsage, "usage", "--hash-at: invalid revision: " + words.hash_at);
    }
  }
  if (request.change.source.restores()) {
    if (words.has_strategy && request.change.options.strategy != etcd::Strategy::kRestore) {
      return Fail(ErrorKind::kUsage, "not-for-strategy",
                  "--from can only be used with --strategy restore");
    }
    request.change.options.strategy = etcd::Strategy::kRestore;
  }
  return request;
}

}  // namespace rescue::cli
