#include "rescue/live/undelete/listing.h"

namespace rescue::undelete {
namespace {

constexpr std::size_t kMaxListedCommands = 4;

report::TextLines ListMissing(const Missing& missing, bool verbose) {
  report::TextLines lines = ToText(missing, verbose);
  if (missing.proves_nothing_missing()) {
    lines.insert(lines.begin(), NothingMissing(missing));
  } else if (!missing.scope.copy.empty()) {
    lines.insert(lines.begin(), fmt::format("The copy in {}, compared with this cluster:",
                                            Printable(missing.scope.copy, 400)));
  }
  return lines;
}

bool CanRestoreFromCopy(const Missing& missing, bool older) {
  return std::ranges::any_of(missing.objects, [&](const MissingObject& it) {
    return it.is_from_copy && (older || it.state != ObjectState::kOlder);
  });
}

}  // namespace

void ListCommands(report::TextLines& lines, const char* label,
                  std::span<const std::string> commands, bool verbose) {
  const std::size_t shown =
      verbose ? commands.size() : std::min(commands.size(), kMaxListedCommands);
  for (const std::string& command : commands.first(shown))
    report::Add(lines, {std::exchange(label, ""), command, true});
  if (shown == commands.size()) return;
  report::Row(lines, "", "and {} (use -v to list all)",
              Plural(commands.size() - shown, "# more command", "# more commands"));
}

report::TextLines ListObjects(const RestorePlan& plan, bool offers, const ListingOptions& options) {
  report::TextLines lines = ListMissing(plan.missing, options.verbose);
  const bool is_from_copy = CanRestoreFromCopy(plan.missing, options.older);
  if (offers && (plan.creatable > 0 || is_from_copy)) {
    report::Gap(lines);
    report::Add(lines,
                {"bring back",
                 fmt::format("{} {}{} | kubectl create -f -", options.command,
                             is_from_copy ? "--all" : fmt::format("--incident {}", plan.incident),
                             options.older ? " --older" : ""),
                 true});
    if (!plan.waiting.empty()) {
      report::Row(lines, "", "then run the same command again to restore {} {} CRD or owner first",
                  Plural(plan.waiting.size(), "# object that needs", "# objects that need"),
                  Plural(plan.waiting.size(), "its", "their"));
    }
  }
  ListCommands(lines, "then", plan.missing.then, options.verbose);
  ListCommands(lines, "overwrite", plan.replacements, options.verbose);
  return lines;
}

report::TextLines ListKeys(const Missing& missing, bool offers, const ListingOptions& options) {
  report::TextLines lines = ListMissing(missing, options.verbose);
  if (!offers) return lines;
  const bool has_copy = !missing.scope.copy.empty();
  const std::string command = options.command + " --prefix " + ShellWord(missing.scope.prefix);
  if (has_copy ? CanRestoreFromCopy(missing, options.older) : !missing.objects.empty()) {
    report::Gap(lines);
    report::Add(lines,
                {"bring back",
                 fmt::format("{}{} --to DIR", command, options.older ? " --older" : ""), true});
  }
  if (has_copy && !missing.recreated.empty()) {
    report::Add(lines, {"overwrite", fmt::format("{} --older --to DIR", command), true});
  }
  return lines;
}

}  // namespace rescue::undelete
