#include "rescue/programs/toolbox/suggestions.h"

#include <filesystem>

#include "rescue/common/base/text_encoding.h"
#include "rescue/programs/toolbox/corrections.h"

namespace rescue::cli {
namespace {

struct Alternative {
  std::string_view command;
  std::string_view purpose;
  std::string_view option = {};
  std::string_view placeholder = {};  // the option's value or the operand, if no file was typed
};

// What the operands of the typed command are.
enum class Operands {
  kData,        // the data directory, or whatever our command takes
  kFile,        // the first one is a backup
  kFileOrData,  // a backup, unless it is the only directory
  kOfEtcdctl,   // subcommands, member IDs and revisions, unless they are paths
};

struct Suggestion {
  std::vector<std::string_view> typed;  // one or two words each
  std::vector<Alternative> alternatives;
  Operands operands = Operands::kData;
};

std::vector<Suggestion> Suggestions() {
  constexpr Alternative kDiagnose{"diagnose", "show why etcd is down, and what to run next"};
  constexpr Alternative kApply{"apply", "recover from quorum loss or corruption"};
  constexpr Alternative kRejoin{"rejoin", "replace one broken member of a cluster"};
  constexpr Alternative kRestore{"apply", "restore a snapshot or another backup", "--from",
                                 "BACKUP"};
  constexpr Alternative kDeleted{"deleted", "restore deleted Kubernetes objects"};
  constexpr Alternative kUndo{"undo", "roll back the last apply"};
  constexpr Alternative kOnline{"diagnose", "show which commands to use on a running cluster"};
  constexpr Alternative kCompact{"apply", "compact and defragment the database offline",
                                 "--compact"};
  return {
      {{"hashkv", "endpoint hashkv"}, {{"hash", "hash the keys of a snapshot or a member"}}},
      {{"doctor", "health", "debug", "troubleshoot", "analyze", "fsck"}, {kDiagnose}},
      {{"endpoint"}, {kDiagnose}, Operands::kOfEtcdctl},
      {{"repair", "fix", "recover", "rescue", "heal"}, {kDiagnose, kApply, kRejoin}},
      {{"force-new-cluster"}, {kDiagnose, kApply}},
      {{"defrag", "defragment"}, {kOnline, kCompact}},
      {{"compact", "compaction", "alarm"}, {kOnline, kCompact}, Operands::kOfEtcdctl},
      {{"restore"}, {kRestore, kDeleted, kUndo}, Operands::kFileOrData},
      {{"snapshot restore"}, {kRestore}, Operands::kFile},
      {{"snapshot status"}, {{"status", "check a snapshot and show its revision", "", "FILE"}}},
      {{"backup", "save"},
       {{"snapshot save", "save a snapshot of a member", "--out", "FILE"},
        {"backups", "list and check existing backups", "--from", "BACKUP"}},
       Operands::kFileOrData},
      {{"member", "join"}, {{"members", "list the members"}, kRejoin}, Operands::kOfEtcdctl},
      {{"undelete"}, {kDeleted}},
      {{"rollback", "revert"}, {kUndo}},
  };
}

bool NamesDirectory(const Argument& operand) {
  std::error_code error;
  return std::filesystem::is_directory(*operand.value, error);
}

// Removes the operand that names a backup, and returns it.
std::optional<std::string> TakeFileOperand(Operands operands, Correction& typed) {
  if (operands != Operands::kFile && operands != Operands::kFileOrData) return std::nullopt;
  const bool has_target = typed.Has("--data-dir") || typed.Has("--disk");
  const auto file = std::ranges::find_if(typed.arguments, [&](const Argument& argument) {
    return argument.option.empty() &&
           (operands == Operands::kFile || has_target || !NamesDirectory(argument));
  });
  if (file == typed.arguments.end()) return std::nullopt;
  std::optional<std::string> path = std::move(file->value);
  typed.arguments.erase(file);
  return path;
}

// Returns the arguments for `command`, which is that of the alternative.
Correction ArgumentsFor(const CLI::App& command, const Alternative& alternative, Operands operands,
                        std::span<const std::string> words) {
  Correction typed = CorrectArguments(command, words);
  // The consent was given for a different command.
  typed.Remove("--yes");
  const bool names_file = std::ranges::any_of(words, [](const std::string& word) {
    return OptionName(word) == "--from" || OptionName(word) == "--out";
  });
  const auto file = names_file ? std::nullopt : TakeFileOperand(operands, typed);
  if (!command.get_option("--data-dir")->get_positional()) {
    for (Argument& argument : typed.arguments) {
      if (argument.option.empty() && (operands != Operands::kData || NamesDirectory(argument))) {
        argument.option = "--data-dir";
      }
    }
  }
  // Without a target, the command would choose this machine's directory in place of the typed one.
  const bool has_target = typed.Has("") || typed.Has("--data-dir") || typed.Has("--disk");
  if (!has_target && alternative.option.empty() && !alternative.placeholder.empty()) {
    typed.arguments.push_back({"", std::string(alternative.placeholder)});
  } else if (!has_target && !typed.is_complete) {
    typed.arguments.push_back({"--data-dir", "DIR"});
  }
  if (!alternative.option.empty() && !typed.Has(alternative.option)) {
    Argument added{std::string(alternative.option)};
    if (!alternative.placeholder.empty()) {
      added.value = file.value_or(std::string(alternative.placeholder));
    }
    typed.arguments.push_back(std::move(added));
  }
  return typed;
}

// Returns the words without operands such as "list" in "member list".
std::vector<std::string> WithoutEtcdctlOperands(std::span<const std::string> words) {
  std::vector<std::string> kept;
  bool may_be_value = false;
  for (const std::string& word : words) {
    if (may_be_value || IsOption(word) || word.contains('/') || NamesDirectory({"", word})) {
      kept.push_back(word);
    }
    may_be_value = IsOption(word) && word == OptionName(word);
  }
  return kept;
}

UsageError ListAlternatives(const CLI::App& program, const Suggestion& suggestion,
                            std::string_view name, std::span<const std::string> arguments) {
  const std::vector<std::string> words = suggestion.operands == Operands::kOfEtcdctl
                                             ? WithoutEtcdctlOperands(arguments)
                                             : std::vector(arguments.begin(), arguments.end());
  UsageError error;
  error.problems = {fmt::format("unknown command \"{}\"; did you mean {}?", name,
                                Plural(suggestion.alternatives.size(), "this", "one of these"))};
  for (const Alternative& alternative : suggestion.alternatives) {
    const CLI::App* command = &program;
    for (const std::string& word : WordsOf(alternative.command)) {
      command = command->get_subcommand(word);
    }
    Correction typed = ArgumentsFor(*command, alternative, suggestion.operands, words);
    if (error.alternatives.empty()) error.notes = std::move(typed.problems);
    error.alternatives.emplace_back(FormatCommand(*command, typed.arguments), alternative.purpose);
  }
  return error;
}

}  // namespace

std::optional<UsageError> SuggestCommands(const CLI::App& program,
                                          std::span<const std::string> words) {
  for (const Suggestion& suggestion : Suggestions()) {
    for (const std::string_view name : suggestion.typed) {
      const std::vector<std::string> parts = WordsOf(name);
      if (words.size() >= parts.size() && std::ranges::equal(words.first(parts.size()), parts)) {
        return ListAlternatives(program, suggestion, name, words.subspan(parts.size()));
      }
    }
  }
  return std::nullopt;
}

}  // namespace rescue::cli
