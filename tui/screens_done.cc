// The last screen: what to do next. Saving the report and undoing the rescue are one step away.

#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/json.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/report/stored_steps.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

std::vector<Steps> StepsAfter(const session::Outcome& outcome) {
  if (!outcome.applied && !outcome.former) return {};
  return report::UpToUnsafeBoot(
      outcome, outcome.applied ? report::NextSteps(outcome)
                               : report::StepsOf(*outcome.former, !outcome.running.empty()));
}

// Bringing the other members back discards their data, so that step gets a condition.
void KeepOtherDisks(const Model& model, std::vector<Steps>& items) {
  if (LossesBeside(model, model.result).empty() && LeftOut(model).empty()) return;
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

void SayWhatWasRescued(const Model& model, Page& page) {
  const session::Outcome& result = model.result;
  if (!result.plan) return;
  page.Say(fmt::format("{} was rescued {} {}.", causes::NameOf(result.plan->cluster.survivor),
                       model.chosen().place.is_disk() ? "on" : "in the directory",
                       DescribePlace(model, model.chosen().place)),
           Style::kStrong);
}

void SayNextSteps(const Model& model, Page& page) {
  const session::Outcome& result = model.result;
  std::vector<Steps> steps;
  // Without the old encryption keys, for example, an API server would start and read no Secret.
  std::vector<std::string> warnings = WithoutOptions(result.lasting_warnings);
  if (result.built) std::ranges::copy(result.built->notes, std::back_inserter(warnings));
  if (result.closed && !result.closed->used_by.empty()) {
    warnings.push_back("do not detach the disk while it is used by " + result.closed->used_by);
  }
  for (std::string& warning : warnings) steps.push_back({{.sentence = std::move(warning)}});
  std::ranges::move(StepsAfter(result), std::back_inserter(steps));
  KeepOtherDisks(model, steps);
  page.Say(StepLines(steps));
  for (const session::Outcome& other : result.others) {
    if (!other.applied) continue;
    page.Say("");
    page.Say(fmt::format("For {}:", causes::NameOf(other.plan->cluster.survivor)), Style::kStrong);
    page.Say(StepLines(StepsAfter(other)));
  }
}

void SayResult(const Model& model, Page& page) {
  std::vector<Line>& notice = page.view.notice;
  std::vector<Line> boot = BootLines(model.result);
  std::string result = model.applied ? "The changes were written and verified" : "";
  if (model.result.leads == true) result += ", and etcd is running again";
  // They share a line, because the steps need the room.
  if (!result.empty() && !boot.empty() && boot.front().style == Style::kGood) {
    result += "; " + boot.front().text;
    boot.clear();
  }
  if (!result.empty()) notice.push_back(Text(result + ".", Style::kGood));
  std::ranges::move(boot, std::back_inserter(notice));
  if (model.result.plan && report::IsFull(model.result)) {
    notice.push_back(Text("etcd will refuse writes until space is freed.", Style::kBad));
  }
}

Effects SaveReport(Model& model, std::optional<disk::FoundDisk> disk) {
  const auto command = model.undone    ? session::Command::kUndo
                       : model.applied ? session::Command::kApply
                                       : session::Command::kPlan;
  std::string text =
      report::Joined(model.result_status ? report::LayOut(report::Answer(command, model.result))
                                         : report::ToText(model.result_status.error()));
  text += report::Joined(report::ToText(ResultToShow(model)));
  std::string json = JsonText(report::ToJson(command, model.result, model.result_status)) + "\n";
  return Start(model, TaskKind::kSave, "Saving the report",
               SaveTask{model.report_path, std::move(disk), std::move(text), std::move(json)});
}

}  // namespace

Page DonePage(const Model& model) {
  Page page = Blank(model);
  if (!model.result_status) {
    const Error& error = model.result_status.error();
    page.view.title = "Failed";
    page.Say(fmt::format("FAILED (exit code {})", static_cast<int>(error.kind)), Style::kBad);
    page.Say(ErrorLines(error));
    // The screen must not be lost to a hasty Enter.
    page.Add(Choice{"Start over"}, StartOver);
  } else if (model.undone) {
    page.view.title = "Undone";
    for (const report::AnswerLine& line : report::Answer(session::Command::kUndo, model.result)) {
      page.Say(line.label.empty() ? Text(line.text, Style::kGood)
                                  : Text(Capitalized(line.text) + ".", Style::kWarn));
    }
    page.Say("The original problem, such as quorum loss, is back, so etcd will stay down.");
  } else {
    SayWhatWasRescued(model, page);
    SayNextSteps(model, page);
    SayResult(model, page);
  }
  AddLeave(model, page);
  page.Add(Choice{CanUndo(model) ? "More: save the report, undo, start over"
                                 : "More: save the report, start over"},
           [](Model& m) { return Open(m, Screen::kMore); });
  page.view.commands = {{Action::kDetails, "Details"}};
  return page;
}

Page MorePage(const Model& model) {
  Page page = Blank(model);
  if (model.result.applied && model.result_status) {
    page.Say(fmt::format("The report is already stored as {}.txt in {}.",
                         report::ReportStem(model.result.applied->journal_name),
                         model.result.journal_path));
  }
  page.view.question = "What do you want to do?";
  const std::vector<disk::FoundDisk> disks = OtherDisks(model);
  // The rescue image has no place of its own where a report would stay.
  if (!model.setup.appliance || !disks.empty()) {
    page.Add(
        Field{.label = "Report", .value = model.report_path, .note = "saved as .txt and .json"},
        [](Model& m, std::string_view value) { m.report_path = value; });
    page.FocusNext();
  }
  if (!model.setup.appliance) {
    page.Add(Choice{"Save the report"}, [](Model& m) { return SaveReport(m, std::nullopt); });
  }
  for (const disk::FoundDisk& disk : disks) {
    page.Add(Choice{"Save the report on " + DescribeOtherDisk(disk)},
             [disk](Model& m) { return SaveReport(m, disk); });
  }
  if (CanUndo(model)) {
    page.Add(Choice{"Undo the rescue"}, [](Model& m) { return AskToConfirm(m, Purpose::kUndo); });
  }
  page.Add(Choice{"Start over"}, StartOver);
  if (model.setup.appliance) {
    page.Add(Choice{"Reboot"},
             [](Model&) { return With(ForgetKeys{}, Leave{host::AtEnd::kReboot, 0}); });
  }
  AddLeave(model, page);
  return page;
}

bool CanUndo(const Model& model) {
  return model.applied && model.result.applied && !model.undone && model.result.leads != true;
}

session::Outcome ResultToShow(const Model& model) {
  return model.result_status ? model.result : report::AfterFailure(model.result);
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

}  // namespace rescue::tui
