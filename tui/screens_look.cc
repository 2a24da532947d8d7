// Compare, Diagnosis, Other ways.

#include "rescue/report/findings_text.h"
#include "rescue/report/report.h"
#include "rescue/session/options.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

// ---- Compare ----

// What came of the comparison before the table that it came from: on a small screen the table's end
// is out of sight.
std::vector<Line> VerdictFirst(std::vector<Line> lines) {
  const auto last_gap =
      std::find_if(lines.rbegin(), lines.rend(), [](const Line& l) { return l.text.empty(); });
  auto verdict = last_gap.base();
  // The hash's revision belongs to the table.
  if (verdict != lines.end() && verdict->label.empty()) ++verdict;
  std::rotate(lines.begin(), verdict, lines.end());
  lines.insert(lines.begin() + (lines.end() - verdict), Text(""));
  return lines;
}

View ShowCompare(const Model& model) {
  View view = Blank(model);
  const auto& comparison = *model.comparison;
  view.body = VerdictFirst(FromReport(report::ToText(comparison)));
  for (std::size_t i = 0; i < comparison.survivors.size(); ++i) {
    Choice choice;
    choice.label = "rescue " + comparison.survivors[i].label;
    if (comparison.recommended == i) choice.label += "  (recommended)";
    choice.selectable = comparison.survivors[i].usable();
    view.choices.push_back(std::move(choice));
  }
  view.question = "Number";
  view.commands = {{Action::kContinue, 0, 0, "Continue"}, {Action::kBack, 'b', 0, "Back"}};
  return view;
}

Effects ChooseSurvivor(Model& model, std::size_t choice) {
  return LookAt(model, {model.places[choice]}, std::nullopt);
}

Effects BackToSecret(Model& model) {
  model.step = SecretStep::kSource;
  model.tries = 0;
  GoTo(model, IsEncrypted(model) ? Screen::kSecret : Screen::kDisks);
  return With(ForgetKeys{});
}

Effects ActOnCompare(Model& model, Action action) {
  if (action == Action::kBack) return BackToSecret(model);
  return {};
}

// ---- Diagnosis ----

std::string WhatItDoes(const etcd::PlanOptions& options) {
  if (options.strategy == etcd::Strategy::kForceNewCluster)
    return "Recover this cluster: same IDs, same WAL";
  return options.keep_ids ? "Recover this cluster: same IDs, new WAL"
                          : "Create a new cluster from this data: new IDs";
}

// What can be done with the survivor, in the order of the choices.
enum class Way { kRecommended, kUndo, kOthers };

std::vector<Way> FirstWays(const Model& model) {
  std::vector<Way> ways;
  const auto& advice = model.look.advice;
  if (advice && advice->recommended) ways.push_back(Way::kRecommended);
  if (LastRescue(model) != nullptr) ways.push_back(Way::kUndo);
  if (advice) ways.push_back(Way::kOthers);
  return ways;
}

Choice DescribeAlternative(const etcd::Advice& advice, std::size_t position) {
  const auto& alternative = advice.alternatives[position];
  Choice choice{.label = WhatItDoes(alternative.options), .selectable = alternative.possible()};
  if (advice.recommended == position) choice.label += "  (recommended)";
  if (alternative.error) {
    choice.details = {Text("not possible: " + alternative.error->message, Style::kDim)};
  } else if (!alternative.loss.none()) {
    choice.details = {Text("loses " + etcd::Describe(alternative.loss), Style::kWarn)};
  }
  return choice;
}

Choice Describe(const Model& model, Way way) {
  const auto& advice = model.look.advice;
  if (way == Way::kRecommended) return DescribeAlternative(*advice, *advice->recommended);
  if (way == Way::kOthers) return {"Other strategies and settings"};
  const auto& journal = *LastRescue(model);
  const bool ended = journal.state == edit::JournalState::kApplied;
  return {"Undo the last rescue",
          {Text(fmt::format("undo journal of {}{}", FormatSize(journal.size),
                            ended ? "" : "; that rescue was interrupted"))}};
}

View AskForWay(View view) {
  view.question = "Number";
  if (std::ranges::any_of(view.choices, &Choice::selectable)) {
    view.commands.push_back({Action::kContinue, 0, 0, "Choose"});
  }
  view.commands.push_back({Action::kBack, 'b', 0, "Back"});
  view.commands.push_back({Action::kDetails, 'd', 3, "Details"});
  return view;
}

View ShowDiagnosis(const Model& model) {
  View view = Blank(model);
  view.body = FromAnswer(report::Answer(session::Command::kPlan, model.look));
  if (!model.look_status) {
    view.body.push_back(Text(""));
    std::ranges::move(ErrorLines(model.look_status.error()), std::back_inserter(view.body));
  }
  AddTarget(model, view);
  for (const Way way : FirstWays(model)) view.choices.push_back(Describe(model, way));
  return AskForWay(std::move(view));
}

View ShowOtherWays(const Model& model) {
  View view = Blank(model);
  const etcd::Advice& advice = *model.look.advice;
  std::string label = "advice";
  for (const auto& reason : advice.reasons) {
    view.body.push_back(Labelled(std::exchange(label, ""), reason));
  }
  for (std::size_t i = 0; i < advice.alternatives.size(); ++i) {
    view.choices.push_back(DescribeAlternative(advice, i));
  }
  return AskForWay(std::move(view));
}

Effects ChooseFirstWay(Model& model, std::size_t choice) {
  const Way way = FirstWays(model)[choice];
  model.by_settings = false;
  if (way == Way::kUndo) {
    GoToReview(model, /*undo=*/true);
  } else if (way == Way::kOthers) {
    GoTo(model, Screen::kWays);
  } else {
    ChooseAlternative(model, *model.look.advice->recommended);
    return MakePlan(model);
  }
  return {};
}

Effects ChooseOtherWay(Model& model, std::size_t choice) {
  ChooseAlternative(model, choice);
  GoTo(model, Screen::kSettings);
  return {};
}

Effects ActOnDiagnosis(Model& model, Action action) {
  if (action != Action::kBack) return {};
  if (!model.comparison) return BackToSecret(model);
  GoTo(model, Screen::kCompare);
  return {};
}

Effects ActOnOtherWays(Model& model, Action action) {
  if (action == Action::kBack) GoTo(model, Screen::kDiagnosis);
  return {};
}

}  // namespace

const edit::JournalInfo* LastRescue(const Model& model) {
  return model.look.running.empty() ? report::NewestToUndo(model.look.journals) : nullptr;
}

const ScreenFunctions kCompareScreen = {ShowCompare, ChooseSurvivor, nullptr, nullptr,
                                        ActOnCompare};
const ScreenFunctions kDiagnosisScreen = {ShowDiagnosis, ChooseFirstWay, nullptr, nullptr,
                                          ActOnDiagnosis};
const ScreenFunctions kWaysScreen = {ShowOtherWays, ChooseOtherWay, nullptr, nullptr,
                                     ActOnOtherWays};

}  // namespace rescue::tui
