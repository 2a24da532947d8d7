#include "rescue/programs/toolbox/suggestions.h"

#include <algorithm>
#include <string_view>

#include "rescue/common/base/base.h"

namespace rescue::cli {
namespace {

struct Alternative {
  std::string_view arguments;
  std::string_view purpose;
};

struct Suggestion {
  std::vector<std::string_view> typed;  // one or two words each
  std::vector<Alternative> alternatives;
};

std::vector<Suggestion> Suggestions() {
  constexpr Alternative kDiagnose{"diagnose", "show why etcd is down, and what to run next"};
  constexpr Alternative kApply{"apply", "recover from quorum loss or corruption"};
  constexpr Alternative kRejoin{"rejoin", "replace one broken member of a cluster"};
  constexpr Alternative kRestore{"apply --from BACKUP", "restore a snapshot or another backup"};
  constexpr Alternative kDeleted{"deleted", "restore deleted Kubernetes objects"};
  return {
      {{"doctor", "health", "endpoint", "debug", "troubleshoot", "analyze", "fsck"}, {kDiagnose}},
      {{"repair", "fix", "recover", "rescue", "heal"}, {kDiagnose, kApply, kRejoin}},
      {{"force-new-cluster"}, {kDiagnose, kApply}},
      {{"defrag", "defragment", "compact", "compaction", "alarm"},
       {{"diagnose", "show which commands to use on a running cluster"},
        {"apply --compact", "compact and defragment the database offline"}}},
      {{"restore"}, {kRestore, kDeleted, {"undo", "roll back the last apply"}}},
      {{"snapshot restore"}, {kRestore}},
      {{"snapshot status"}, {{"status FILE", "check a snapshot and show its revision"}}},
      {{"backup", "save"},
       {{"snapshot save --out FILE", "save a snapshot of a stopped member"},
        {"backups --from BACKUP", "list and check existing backups"}}},
      {{"member", "join"}, {{"members", "list the members"}, kRejoin}},
      {{"undelete"}, {kDeleted}},
      {{"rollback", "revert"}, {{"undo", "roll back the last apply"}}},
  };
}

}  // namespace

std::vector<std::string> SuggestCommands(std::span<const std::string> arguments) {
  if (arguments.empty()) return {};
  const std::string& one_word = arguments.front();
  const std::string two_words = arguments.size() > 1 ? one_word + " " + arguments[1] : one_word;
  for (const Suggestion& suggestion : Suggestions()) {
    const auto typed = std::ranges::find_if(suggestion.typed, [&](std::string_view name) {
      return name == one_word || name == two_words;
    });
    if (typed == suggestion.typed.end()) continue;
    std::size_t width = 0;
    for (const Alternative& alternative : suggestion.alternatives) {
      width = std::max(width, alternative.arguments.size());
    }
    std::vector lines = {fmt::format("error: unknown command \"{}\"; did you mean {}?", *typed,
                                     suggestion.alternatives.size() > 1 ? "one of these" : "this")};
    for (const auto& [command, purpose] : suggestion.alternatives) {
      lines.push_back(fmt::format("  etcd-rescue {:<{}}  {}", command, width, purpose));
    }
    return lines;
  }
  return {};
}

}  // namespace rescue::cli
