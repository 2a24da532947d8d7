#include "tests/checks/decisions/condense.h"

#include <ranges>

#include "rescue/advice/causes/table.h"
#include "tests/checks/decisions/replay.h"

namespace rescue::decisions {
namespace {

std::string Summary(const Command& command) {
  return fmt::format("{}: {}", command.Title(), Describe(command.advice));
}

std::vector<std::string> Summaries(const Recording& play) {
  std::vector<std::string> summaries;
  summaries.reserve(play.commands.size());
  for (const Command& command : play.commands) summaries.push_back(Summary(Replay(command, play)));
  return summaries;
}

// Keeps the part of each line that is one of the messages in the table of causes. If that changes
// the diagnosis, which also goes by how recent a line is, the whole log stays.
void ShortenLog(Command& command) {
  std::set<std::string_view> seen;
  std::vector<std::string> newest_first;
  for (const std::string& line : command.observed.log.lines | std::views::reverse) {
    for (const causes::Row& row : causes::AllRows()) {
      for (const std::string_view message : row.messages) {
        const std::string_view match = causes::Match(message, line);
        if (!match.empty() && seen.insert(message).second) newest_first.emplace_back(match);
      }
    }
  }
  Command shortened = command;
  shortened.observed.log.lines.assign(newest_first.rbegin(), newest_first.rend());
  if (Replay(shortened, {}).prints == Replay(command, {}).prints) command = std::move(shortened);
}

// Numbers the different records of each revision in the order of their appearance.
class HistoryNumbers {
 public:
  void Replace(etcd::HistorySamples& samples) {
    for (auto& [revision, checksum] : samples) {
      auto& numbers = numbers_[revision];
      const auto next = static_cast<std::uint32_t>(numbers.size() + 1);
      checksum = ChecksumOfSample(revision, numbers.emplace(checksum, next).first->second);
    }
  }

 private:
  std::map<std::uint64_t, std::map<std::uint32_t, std::uint32_t>> numbers_;
};

// Returns the commands that give new advice, and the diagnoses that those compare.
Recording WithoutRepetitions(const Recording& play) {
  std::vector<Advice> given;
  std::set<std::string> needed;
  std::vector<bool> is_new;
  for (const Command& command : play.commands) {
    const Advice advice = Replay(command, play).advice;
    is_new.push_back(!compat::Contains(given, advice));
    given.push_back(advice);
    if (is_new.back()) needed.insert(command.compare.begin(), command.compare.end());
  }
  Recording kept = {.about = play.about, .scene = play.scene, .commands = {}};
  for (std::size_t i = 0; i < play.commands.size(); ++i) {
    const auto& command = play.commands[i];
    if (is_new[i] || needed.contains(command.diagnose)) kept.commands.push_back(command);
  }
  return kept;
}

// Returns the earlier diagnosis from which the command differs least, if that shortens the file.
std::string FindMostSimilar(const Command& command, Recording earlier) {
  std::vector<std::string> names = {""};
  for (const Command& each : earlier.commands) names.push_back(each.diagnose);
  earlier.commands.push_back(command);
  return std::ranges::min(names, {}, [&](const std::string& name) {
    earlier.commands.back().like = name;
    return FormatRecording(earlier).size();
  });
}

// The real command may print more, and `etcd-rescue next` with the arguments that it was given.
Status CheckFaithful(const Command& replayed, const std::string& real_output) {
  if (real_output.empty()) return {};
  for (const auto line : replayed.prints | std::views::split('\n')) {
    if (real_output.contains(std::string_view(line))) continue;
    return Fail(ErrorKind::kOther, "replay-differs",
                fmt::format("{} has printed\n{}but its replay prints\n{}", replayed.Title(),
                            real_output, replayed.prints));
  }
  return {};
}

}  // namespace

Result<Recording> Condense(const std::vector<Recording>& plays) {
  std::vector<std::vector<std::string>> summaries;
  std::ranges::transform(plays, std::back_inserter(summaries), Summaries);
  const Recording first = WithoutRepetitions(plays.front());
  Recording recording = {.about = first.about, .scene = first.scene, .commands = {}};
  HistoryNumbers numbers;
  HistoryNumbers entries;
  for (Command command : first.commands) {
    if (command.compare.empty()) {
      ShortenLog(command);
      numbers.Replace(command.observed.data.summary.samples);
      entries.Replace(command.observed.data.summary.entry_samples);
      for (causes::OtherCopy& copy : command.observed.copies) {
        numbers.Replace(copy.data.samples);
        entries.Replace(copy.data.entry_samples);
      }
      command.like = FindMostSimilar(command, recording);
    }
    Command replayed = Replay(command, recording);
    RETURN_IF_ERROR(CheckFaithful(replayed, command.prints));
    replayed.depends_on_timing = !std::ranges::all_of(summaries, [&](const auto& of_play) {
      return compat::Contains(of_play, Summary(replayed));
    });
    recording.commands.push_back(std::move(replayed));
  }
  return recording;
}

Status CheckSameAdvice(const Recording& recording, const Recording& play) {
  const std::vector<std::string> given = Summaries(play);
  for (const Command& command : recording.commands) {
    if (command.depends_on_timing || compat::Contains(given, Summary(command))) continue;
    return Fail(ErrorKind::kOther, "advice-differs",
                fmt::format("the scene no longer gives this advice:\n  {}\nIt gives:\n  {}",
                            Summary(command), fmt::join(given, "\n  ")));
  }
  return {};
}

}  // namespace rescue::decisions
