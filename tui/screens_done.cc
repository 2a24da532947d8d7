// The last screen: what to do next. Saving the report and undoing the rescue are one step away.

#include "rescue/common/base/json.h"
#include "rescue/repair/guide/result_text.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/report.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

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
    // A screen is read from the top, unlike the client's output, which ends with the result.
    guide::Description description = DescribeResult(model, model.result);
    page.Say(std::move(description.notice));
    page.Say(std::move(description.body));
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

}  // namespace rescue::tui
