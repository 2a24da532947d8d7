// Settings, Review, Apply, Report.

#include "rescue/base/json.h"
#include "rescue/report/lines.h"
#include "rescue/report/report.h"
#include "rescue/session/options.h"
#include "rescue/store/access.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

// ---- Settings: the options of the table that this way takes, and what it has to be allowed ----

const etcd::Alternative& Chosen(const Model& model) {
  return model.look.advice->alternatives[*model.alternative];
}

struct Setting {
  Field field;
  const session::Option* option = nullptr;
  std::string_view code = {};  // instead: a refusal that is accepted by name
};

// The survivor's name and peer URLs are what the disk says until somebody says otherwise.
std::string KnownText(const Model& model, const session::Option& option) {
  if (!model.look.plan) return {};
  const raftlog::Member& survivor = model.look.plan->survivor;
  if (option.name == "name") return survivor.name;
  return option.name == "peer-url" ? fmt::format("{}", fmt::join(survivor.peer_urls, ", ")) : "";
}

void AddAcceptance(Setting setting, const std::string& worst_case, std::vector<Setting>& settings) {
  setting.field.kind = Field::Kind::kToggle;
  setting.field.note = "in the worst case, " + worst_case;
  if (!setting.field.on)
    setting.field.error = "you must accept this risk to continue: " + setting.field.note;
  settings.push_back(std::move(setting));
}

// How to get at a backup is asked once one was named.
bool IsForOtherBackups(const session::Option& option, const session::BackupOptions& backup) {
  if (!option.field.starts_with("backup.") || option.name == "from") return false;
  return backup.from.empty() ||
         (option.field.starts_with("backup.store-") && !store::IsStore(backup.from));
}

std::vector<Setting> Settings(const Model& model) {
  const etcd::Alternative& way = Chosen(model);
  session::Request now = model.form.request;
  session::Request with_way = now;
  const etcd::PlanOptions& needed = with_way.change.options = way.options;
  std::vector<Setting> settings;
  for (const session::Option& option : session::AllOptions()) {
    const bool of_a_plan = option.Is(session::Option::kOfPlan | session::Option::kBackup);
    const bool of_the_way = !of_a_plan || option.field.empty() || option.name == "strategy" ||
                            option.name == "keep-ids" ||
                            IsForOtherBackups(option, now.change.backup) ||
                            (option.name == "initial-cluster-token" && needed.keep_ids);
    if (of_the_way ||
        (option.Is(session::Option::kRestoreOnly) && needed.strategy != etcd::Strategy::kRestore)) {
      continue;
    }
    Setting setting{{.label = std::string(option.name), .note = option.Help()}, &option};
    const session::Slot slot = option.slot(now);
    setting.field.value = session::OptionText(slot);
    if (std::holds_alternative<bool*>(slot)) {
      setting.field.kind = Field::Kind::kToggle;
      setting.field.on = setting.field.value == "yes";
      if (!option.worst_case.empty()) {
        if (session::OptionText(option.slot(with_way)) != "yes") continue;
        const std::string loss = option.name == "accept-loss" ? "; this strategy loses " : "";
        AddAcceptance(
            std::move(setting),
            std::string(option.worst_case) + (loss.empty() ? "" : loss + etcd::Describe(way.loss)),
            settings);
        continue;
      }
    } else if (const auto typed = model.form.typed.find(setting.field.label);
               typed != model.form.typed.end()) {
      setting.field.value = typed->second;
      const Status taken = session::SetOption(slot, typed->second);
      if (!taken) setting.field.error = taken.error().message + "; " + taken.error().hint;
    } else if (setting.field.value.empty()) {
      setting.field.value = KnownText(model, option);
    }
    settings.push_back(std::move(setting));
  }
  for (const auto& [code, worst_case] : etcd::kAcceptable) {
    if (!needed.accepted.contains(std::string(code))) continue;
    Setting setting{.field = {.label = std::string(code)}, .code = code};
    setting.field.on = now.change.options.accepted.contains(std::string(code));
    AddAcceptance(std::move(setting), std::string(worst_case), settings);
  }
  return settings;
}

View ShowSettings(const Model& model) {
  View view = Blank(model);
  view.body = {Labelled("options", Chosen(model).flags, Style::kStrong)};
  for (auto& setting : Settings(model)) view.fields.push_back(std::move(setting.field));
  view.choices = {{"Create the plan and rehearse it (nothing is written)"}};
  view.question = "Continue";
  view.commands = {{Action::kContinue, 0, 0, "Next"},
                   {Action::kBack, 'b', 0, "Back"},
                   {Action::kDetails, 'd', 3, "Details"}};
  return view;
}

Effects PlanWithSettings(Model& model, std::size_t) {
  model.by_settings = true;
  return MakePlan(model);
}

Effects FillSetting(Model& model, std::size_t number, std::string_view value) {
  const auto settings = Settings(model);
  if (number >= settings.size()) return {};
  const Setting& setting = settings[number];
  etcd::PlanOptions& options = model.form.request.change.options;
  model.notice.clear();
  if (setting.option == nullptr) {
    options.accepted.erase(std::string(setting.code));
    if (value == "yes") options.accepted.emplace(setting.code);
    return {};
  }
  model.form.typed[setting.field.label] = value;
  // What is wrong stays as it was typed, with the reason below it.
  (void)session::SetOption(setting.option->slot(model.form.request), value);
  // A token that somebody chose says that this very cluster is wanted.
  if (setting.option->name == "initial-cluster-token") options.token_is_random = false;
  return {};
}

Effects ActOnSettings(Model& model, Action action) {
  if (action == Action::kContinue) return PlanWithSettings(model, 0);
  if (action == Action::kBack) GoTo(model, Screen::kWays);
  return {};
}

// ---- Review ----

std::vector<std::string> Words(const Model& model) {
  if (model.review_undo) return {"undo"};
  return report::ConfirmingWords(*model.plan.plan);
}

void DescribeUndoPlan(const Model& model, View& view) {
  view.body = {
      Text("Undo the last rescue", Style::kStrong),
      Labelled("target", model.place.Name()),
      Labelled("journal",
               model.applied && model.result.applied
                   ? model.result.applied->journal_name + " in " + model.result.journal_path
                   : LastRescue(model)->name + " in " + model.look.journal_path),
      Text(""),
      Text("Every changed file is restored to its previous content, size, owner, mode and "
           "modification time. If a file has been modified since the rescue, nothing is written."),
  };
}

View ShowReview(const Model& model) {
  View view = Blank(model);
  const bool nothing = !model.review_undo && model.plan.nothing_to_do();
  if (model.review_undo) {
    DescribeUndoPlan(model, view);
  } else {
    view.body = FromAnswer(report::Answer(session::Command::kPlan, model.plan));
    if (!nothing) AddTarget(model, view);
  }
  if (!nothing) {
    Field field;
    field.words = Words(model);
    field.label =
        fmt::format("Type {} to {}", field.words.front(), model.review_undo ? "confirm" : "write");
    field.kind = Field::Kind::kConfirm;
    field.value = model.typed_confirmation;
    const bool has_name = !model.review_undo && field.words.size() > 2;
    field.note = has_name ? "type the member's name, then press Enter" : "then press Enter";
    view.question = field.label + ", or /b to go back";
    view.fields.push_back(std::move(field));
    // Off the field letters are keys again, for lines that swallow function keys.
    view.choices = {{"Show the details first"}};
  } else {
    view.question = "Continue";
  }
  view.commands = {{Action::kContinue, 0, 0,
                    nothing             ? "Continue"
                    : model.review_undo ? "Undo"
                                        : "Apply"},
                   {Action::kBack, 'b', 0, "Back"},
                   {Action::kDetails, 'd', 3, "Details"}};
  return view;
}

Effects StartUndo(Model& model) {
  model.for_undo = true;
  // After an apply the keys are gone; before one they are still there.
  if (!IsEncrypted(model) || !model.applied) return Undo(model, std::nullopt);
  GoTo(model, Screen::kSecret);
  model.step = SecretStep::kSource;
  model.tries = 0;
  return {};
}

Effects ContinueFromReview(Model& model) {
  if (!model.review_undo && model.plan.nothing_to_do()) {
    model.result = std::move(model.plan);
    model.plan = {};
    model.result_status = {};
    GoTo(model, Screen::kReport);
    return With(ForgetKeys{});
  }
  const auto words = Words(model);
  if (!std::ranges::contains(words, model.typed_confirmation)) {
    if (!model.typed_confirmation.empty()) {
      model.notice = {Text(fmt::format("You did not type {}. Nothing was written.", words.front()),
                           Style::kWarn)};
      model.typed_confirmation.clear();
    }
    return {};
  }
  model.typed_confirmation.clear();
  if (model.review_undo) return StartUndo(model);
  RunTask task{session::Command::kApply, {model.place}, model.form.request.change, {}};
  task.change.confirmed_plan = model.plan.plan->fingerprint;
  GoTo(model, Screen::kApply);
  return Start(model, TaskKind::kApply, "Applying the plan", std::move(task));
}

Effects FillConfirmation(Model& model, std::size_t, std::string_view value) {
  model.typed_confirmation = value;
  return {};
}

Effects ShowAllOfIt(Model& model, std::size_t) { return Do(model, Action::kDetails); }

Effects ActOnReview(Model& model, Action action) {
  if (action == Action::kContinue) return ContinueFromReview(model);
  if (action != Action::kBack) return {};
  model.typed_confirmation.clear();
  if (std::exchange(model.review_undo, false)) {
    GoTo(model, model.applied ? Screen::kReport : Screen::kDiagnosis);
  } else {
    GoTo(model, model.by_settings ? Screen::kSettings : Screen::kDiagnosis);
  }
  return {};
}

// ---- Apply: its screen is the running task's ----

Effects ActOnApply(Model&, Action) { return {}; }

// ---- Report ----

std::vector<report::AnswerLine> Outcome(const Model& model) {
  const auto command = model.undone    ? session::Command::kUndo
                       : model.applied ? session::Command::kApply
                                       : session::Command::kPlan;
  if (model.result_status) {
    report::NextCommands next;
    if (!model.place.is_disk()) next.way = model.place.CommandFor("next");
    return report::Answer(command, model.result, next);
  }
  const Error& error = model.result_status.error();
  return {
      {"", fmt::format("FAILED (exit code {}): {}", static_cast<int>(error.kind), error.message)},
      {"what next", error.hint}};
}

struct ReportChoice {
  Action action = Action::kQuit;
  std::string label;
  std::optional<disk::FoundDisk> disk = {};  // of kSave: another one than this machine's
};

std::vector<ReportChoice> ReportChoices(const Model& model) {
  std::vector<ReportChoice> choices;
  if (model.setup.appliance) {
    choices.push_back({Action::kPowerOff, "Power off"});
    choices.push_back({Action::kReboot, "Reboot"});
  } else {
    choices.push_back({Action::kQuit, "Quit the wizard"});
    choices.push_back({Action::kSave, model.report_saved ? "Save the report again"
                                                         : "Save the report to the path above"});
  }
  for (const auto& disk : OtherDisks(model)) {
    choices.push_back(
        {Action::kSave, fmt::format("Save the report on {} ({})", disk.path, disk.content), disk});
  }
  if (CanUndo(model)) {
    choices.push_back({Action::kUndo, "Undo the rescue (restores every changed byte)"});
  }
  return choices;
}

View ShowReport(const Model& model) {
  View view = Blank(model);
  view.body = FromAnswer(Outcome(model));
  view.body.front().style = model.result_status ? Style::kGood : Style::kBad;
  view.body.push_back(
      Labelled("target", model.place.Name() + (model.result.closed ? " (safely closed)" : "")));
  Field path{.label = "report", .value = model.report_path};
  path.note = model.report_saved      ? "saved as .txt and .json"
              : model.setup.appliance ? "file name on the disk, without the .txt or .json suffix"
                                      : "report path, without the .txt or .json suffix";
  // An appliance has no place of its own where a report would stay.
  const bool can_save = !model.setup.appliance || !OtherDisks(model).empty();
  if (can_save) view.fields.push_back(std::move(path));
  for (const auto& choice : ReportChoices(model)) {
    view.choices.push_back({choice.label});
  }
  // The path is rarely changed; what to do next is.
  if (!model.spots.contains(Screen::kReport)) view.focus = can_save ? 1 : 0;
  view.question = "Number";
  view.commands = {{Action::kContinue, 0, 0, "Choose"}, {Action::kDetails, 'd', 3, "Details"}};
  if (!model.setup.appliance) {
    view.commands.push_back({Action::kSave, 's', 7, "Save report"});
  }
  if (CanUndo(model)) {
    view.commands.push_back({Action::kUndo, 'u', 6, "Undo"});
  }
  if (model.setup.appliance) {
    view.commands.push_back({Action::kPowerOff, 'o', 8, "Power off"});
  }
  return view;
}

Effects SaveIt(Model& model, std::optional<disk::FoundDisk> disk) {
  const auto command = model.undone ? session::Command::kUndo : session::Command::kApply;
  std::string text =
      report::Joined(report::ToText(Outcome(model))) + report::Joined(report::ToText(model.result));
  if (!model.result_status) {
    text += report::Joined(report::ToText(model.result_status.error()));
  }
  auto json = JsonText(report::ToJson(command, model.result, model.result_status));
  return Start(
      model, TaskKind::kSave, "Saving the report",
      SaveTask{model.report_path, std::move(disk), std::move(text), std::move(json) + "\n"});
}

Effects ActOnReport(Model& model, Action action) {
  switch (action) {
    case Action::kSave:
      return SaveIt(model, std::nullopt);
    case Action::kUndo:
      GoToReview(model, /*undo=*/true);
      return {};
    case Action::kPowerOff:
      return With(ForgetKeys{}, Leave{host::AtEnd::kPowerOff, 0});
    case Action::kReboot:
      return With(ForgetKeys{}, Leave{host::AtEnd::kReboot, 0});
    default:
      return {};
  }
}

Effects ChooseInReport(Model& model, std::size_t choice) {
  const ReportChoice chosen = ReportChoices(model)[choice];
  if (chosen.disk) return SaveIt(model, chosen.disk);
  if (chosen.action != Action::kQuit) return ActOnReport(model, chosen.action);
  return With(ForgetKeys{}, Leave{.exit_code = ExitCodeOf(model)});
}

Effects FillReportPath(Model& model, std::size_t, std::string_view value) {
  model.report_path = std::string(value);
  model.report_saved = false;
  return {};
}

}  // namespace

const ScreenFunctions kSettingsScreen = {ShowSettings, PlanWithSettings, nullptr, FillSetting,
                                         ActOnSettings};
const ScreenFunctions kReviewScreen = {ShowReview, ShowAllOfIt, nullptr, FillConfirmation,
                                       ActOnReview};
const ScreenFunctions kApplyScreen = {ShowWork, nullptr, nullptr, nullptr, ActOnApply};
const ScreenFunctions kReportScreen = {ShowReport, ChooseInReport, nullptr, FillReportPath,
                                       ActOnReport};

void ChooseAlternative(Model& model, std::size_t alternative) {
  // Going back and on again keeps what was typed.
  if (model.alternative == alternative) return;
  model.alternative = alternative;
  model.spots.erase(Screen::kSettings);
  model.form = {};
  etcd::PlanOptions& options = model.form.request.change.options = Chosen(model).options;
  const auto& diagnosis = model.look.diagnosis;
  if (diagnosis && alternative == model.look.advice->recommended) {
    options.compact =
        std::ranges::contains(diagnosis->first().apply_options, "--compact", &RetryOption::name);
  }
  if (!Chosen(model).needs_acceptance) return;
  options.accept_loss = false;
  options.accept_cut_tail = false;
  options.accepted.clear();
}

Effects MakePlan(Model& model) {
  const auto settings = Settings(model);
  for (std::size_t i = 0; i < settings.size(); ++i) {
    if (settings[i].field.error.empty()) continue;
    GoTo(model, Screen::kSettings);
    model.by_settings = true;
    model.spots[Screen::kSettings].focus = static_cast<int>(i);
    model.notice = {Text("Correct this field before you continue.", Style::kWarn)};
    return {};
  }
  session::ChangeRequest& change = model.form.request.change;
  change.recommend = !change.backup.from.empty();
  return Start(model, TaskKind::kPlan, "Creating the plan",
               RunTask{session::Command::kPlan, {model.place}, change, {}});
}

Effects Undo(Model& model, std::optional<SecretFrom> secret) {
  return Start(model, TaskKind::kUndo, "Undoing the last rescue",
               RunTask{session::Command::kUndo, {model.place}, {}, std::move(secret)});
}

bool CanUndo(const Model& model) {
  return model.applied && model.result.applied && !model.undone && model.result.leads != true;
}

void GoToReview(Model& model, bool undo) {
  model.review_undo = undo;
  model.spots.erase(Screen::kReview);
  model.typed_confirmation.clear();
  GoTo(model, Screen::kReview);
}

}  // namespace rescue::tui
