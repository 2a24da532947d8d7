#include "rescue/repair/guide/result_text.h"

#include "rescue/advice/procedures/steps.h"
#include "rescue/repair/report/cautions.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/stored_steps.h"

namespace rescue::guide {
namespace {

std::vector<Steps> StepsAfter(const session::Outcome& outcome) {
  if (!outcome.applied && !outcome.former) return {};
  return report::UpToUnsafeBoot(
      outcome, outcome.applied ? report::NextSteps(outcome)
                               : report::StepsOf(*outcome.former, !outcome.running.empty()));
}

// Bringing the other members back discards their data, so that step gets a condition.
void KeepOtherDisks(std::vector<Steps>& items) {
  const auto discards_data = [](const Step& step) {
    return step.action == rescue::Action::kReplaceMember || step.action == rescue::Action::kRejoin;
  };
  const Step keep = {.sentence =
                         "first take snapshots of the other disks: they may have newer data"};
  for (Steps& item : items) {
    const auto step = std::ranges::find_if(item, discards_data);
    if (step == item.end()) continue;
    item.insert(step, keep);
    return;
  }
  items.insert(items.begin(), {keep});
}

void SayNextSteps(session::Outcome result, bool leaves_newer_data, Description& description) {
  // The confirmation has said that a backup may help.
  std::erase_if(result.lasting_warnings, [](const etcd::Warning& warning) {
    return warning.subject == etcd::Warning::Subject::kBackupMayHelp;
  });
  std::vector<Steps> steps;
  for (const report::AnswerLine& line : report::CautionsOfResult(result))
    steps.push_back({{.sentence = line.text}});
  std::ranges::move(StepsAfter(result), std::back_inserter(steps));
  if (leaves_newer_data) KeepOtherDisks(steps);
  description.Say(StepLines(steps));
  for (const session::Outcome& other : result.others) {
    if (!other.applied) continue;
    description.Say("");
    description.Say(fmt::format("For {}:", causes::NameOf(other.plan->cluster.survivor)),
                    Style::kStrong);
    description.Say(StepLines(StepsAfter(other)));
  }
}

void SayResult(const session::Outcome& outcome, Description& description) {
  std::vector<Line>& notice = description.notice;
  std::vector<Line> boot = BootLines(outcome);
  std::string result = "The changes were written and verified";
  if (outcome.nothing_to_do()) {
    // A report is kept only after the verification.
    const bool has_report = outcome.former && outcome.former->document.is_object();
    result = has_report ? "The last rescue was written and verified" : "";
  }
  if (outcome.leads == true) result += ", and etcd is running again";
  // They share a line, because the steps need the room.
  if (!result.empty() && !boot.empty() && boot.front().style == Style::kGood) {
    result += "; " + boot.front().text;
    boot.clear();
  }
  if (!result.empty()) notice.push_back(Text(result + ".", Style::kGood));
  std::ranges::move(boot, std::back_inserter(notice));
  if (outcome.plan && report::IsFull(outcome)) {
    notice.push_back(Text("etcd will refuse writes until space is freed.", Style::kBad));
  }
}

}  // namespace

Description DescribeResult(const session::Outcome& result, std::string_view where,
                           bool leaves_newer_data) {
  Description description;
  if (result.plan) {
    description.Say(
        fmt::format("{} was rescued {}.", causes::NameOf(result.plan->cluster.survivor), where),
        Style::kStrong);
  }
  SayNextSteps(result, leaves_newer_data, description);
  SayResult(result, description);
  return description;
}

Description DescribeResult(const Situation& situation, const session::Outcome& result) {
  const Place& place = situation.chosen().place;
  return DescribeResult(
      result, (place.is_disk() ? "on " : "in the directory ") + DescribePlace(situation, place),
      !CostBeside(situation, result).lost.empty() || !LeftOut(situation).empty());
}

std::vector<Line> BootLines(const session::Outcome& outcome) {
  using Answer = report::BootSafety::Answer;
  if (!outcome.disk || outcome.disk->boot.answer == Answer::kNotJudged) return {};
  const report::BootSafety& boot = outcome.disk->boot;
  if (boot.answer == Answer::kYes) return {Text("safe to boot: yes", Style::kGood)};
  std::vector<Line> lines;
  lines.reserve(boot.because.size());
  for (const std::string& reason : boot.because) {
    lines.push_back(
        Text(fmt::format("NOT SAFE TO BOOT from {}: {}", outcome.disk->found.path, reason),
             Style::kBad));
  }
  return lines;
}

}  // namespace rescue::guide
