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
  AddUsual(view);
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
  if (options.strategy == etcd::Strategy::kForceNewCluster) return "Keep this cluster";
  return options.keep_ids ? "Keep this cluster's IDs, with a new log"
                          : "Begin a new cluster with this data";
}

// What can be done with the survivor, in the order of the choices.
struct Way {
  enum class Kind { kAlternative, kUndo, kOthers };
  Kind kind = Kind::kOthers;
  std::size_t alternative = 0;
};

std::vector<Way> FirstWays(const Model& model) {
  std::vector<Way> ways;
  const auto& advice = model.look.advice;
  if (advice && advice->recommended)
    ways.push_back({Way::Kind::kAlternative, *advice->recommended});
  if (LastRescue(model) != nullptr) ways.push_back({Way::Kind::kUndo});
  if (advice) ways.push_back({Way::Kind::kOthers});
  return ways;
}

std::vector<Way> OtherWays(const Model& model) {
  std::vector<Way> ways;
  ways.reserve(model.look.advice->alternatives.size());
  for (std::size_t i = 0; i < model.look.advice->alternatives.size(); ++i) {
    ways.push_back({Way::Kind::kAlternative, i});
  }
  return ways;
}

Choice Describe(const Model& model, const Way& way) {
  Choice choice;
  if (way.kind == Way::Kind::kOthers) {
    choice.label = "Other ways and settings";
    return choice;
  }
  if (way.kind == Way::Kind::kUndo) {
    const auto& journal = *LastRescue(model);
    choice.label = "Undo the last rescue";
    choice.details = {Text(fmt::format(
        "its journal has {}{}", FormatSize(journal.size),
        journal.state == edit::JournalState::kApplied ? "" : "; it did not come to its end"))};
    return choice;
  }
  const auto& alternative = model.look.advice->alternatives[way.alternative];
  choice.label = WhatItDoes(alternative.options);
  if (model.look.advice->recommended == way.alternative) choice.label += "  (recommended)";
  choice.selectable = alternative.possible();
  if (alternative.error) {
    choice.details = {Text("not possible: " + alternative.error->message, Style::kDim)};
  } else if (!alternative.loss.none()) {
    choice.details = {Text("loses " + etcd::Describe(alternative.loss), Style::kWarn)};
  }
  return choice;
}

View ShowWays(const Model& model, std::vector<Line> body, const std::vector<Way>& ways) {
  View view = Blank(model);
  view.body = std::move(body);
  for (const auto& way : ways) view.choices.push_back(Describe(model, way));
  view.question = "Number";
  if (std::ranges::any_of(view.choices, &Choice::selectable)) {
    view.commands.push_back({Action::kContinue, 0, 0, "Choose"});
  }
  view.commands.push_back({Action::kBack, 'b', 0, "Back"});
  view.commands.push_back({Action::kDetails, 'd', 3, "Details"});
  AddUsual(view);
  return view;
}

View ShowDiagnosis(const Model& model) {
  std::vector<Line> body = FromAnswer(report::Answer(session::Command::kPlan, model.look));
  if (!model.look_status) {
    body.push_back(Text(""));
    for (auto& line : ErrorLines(model.look_status.error())) body.push_back(std::move(line));
  }
  body.push_back(Labelled("where", model.place.Name()));
  return ShowWays(model, std::move(body), FirstWays(model));
}

View ShowOtherWays(const Model& model) {
  std::vector<Line> body;
  std::string label = "because";
  for (const auto& reason : model.look.advice->reasons) {
    body.push_back(Labelled(std::exchange(label, ""), reason));
  }
  return ShowWays(model, std::move(body), OtherWays(model));
}

Effects ChooseFirstWay(Model& model, std::size_t choice) {
  const Way way = FirstWays(model)[choice];
  model.by_settings = false;
  if (way.kind == Way::Kind::kUndo) {
    AskForUndo(model);
  } else if (way.kind == Way::Kind::kOthers) {
    GoTo(model, Screen::kWays);
  } else {
    ChooseAlternative(model, way.alternative);
    return MakePlan(model);
  }
  return {};
}

Effects ChooseOtherWay(Model& model, std::size_t choice) {
  ChooseAlternative(model, OtherWays(model)[choice].alternative);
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
