#include "tui/model.h"

#include "tui/screens.h"

namespace rescue::tui {
namespace {

constexpr std::size_t kLogLines = 2000;

const ScreenFunctions& FunctionsOf(Screen screen) {
  static constexpr const ScreenFunctions* kScreens[] = {
      &kWelcomeScreen, &kDisksScreen,    &kSecretScreen, &kCompareScreen, &kDiagnosisScreen,
      &kWaysScreen,    &kSettingsScreen, &kReviewScreen, &kApplyScreen,   &kReportScreen};
  static_assert(std::size(kScreens) == CountOf<Screen>());
  return *kScreens[static_cast<std::size_t>(screen)];
}

bool Offers(const View& view, Action action) {
  return std::ranges::any_of(view.commands, [&](const auto& c) { return c.action == action; });
}

// The commands of every screen behind its own.
void AddUsual(View& view) {
  view.commands.push_back({Action::kHelp, 'h', 1, "Help"});
  view.commands.push_back({Action::kLog, 'l', 2, "Log"});
  view.commands.push_back({Action::kQuit, 'q', 10, "Quit"});
  view.commands.push_back({Action::kLines, 't', 9, "Line mode"});
  // A focus that is out of range or rests on nothing moves to the first thing that can have it.
  if (view.CanHaveFocus(view.focus)) return;
  view.focus = -1;
  for (int item = 0; item < view.items() && view.focus < 0; ++item) {
    if (view.CanHaveFocus(item)) view.focus = item;
  }
}

void OpenOverlay(Model& model, Overlay overlay) {
  model.overlay = overlay;
  model.overlay_spot = {};
  // Nothing starts by itself behind it.
  model.secret_ends = 0;
  // The safe answer.
  if (overlay == Overlay::kQuit) model.overlay_spot.focus = 1;
}

Effects LeaveOrWelcome(Model& model) {
  if (!model.setup.appliance) return With(ForgetKeys{}, Leave{.exit_code = ExitCodeOf(model)});
  // There is nothing behind the wizard on an appliance: it begins anew.
  Model anew;
  anew.setup = std::move(model.setup);
  anew.log = std::move(model.log);
  anew.now = model.now;
  model = std::move(anew);
  return With(ForgetKeys{});
}

Effects DoInOverlay(Model& model, Action action) {
  const Overlay closed = std::exchange(model.overlay, Overlay::kNone);
  // Ctrl-C twice leaves.
  if (closed == Overlay::kQuit && (action == Action::kYes || action == Action::kQuit)) {
    return LeaveOrWelcome(model);
  }
  if (closed == Overlay::kQuit && action == Action::kPowerOff) {
    return With(ForgetKeys{}, Leave{host::AtEnd::kPowerOff, 0});
  }
  return {};
}

}  // namespace

std::string_view Title(Screen screen) {
  return WordFor(screen, {"Welcome", "Disks", "Secret", "Compare", "Diagnosis", "Strategies",
                          "Settings", "Review", "Apply", "Report"});
}

int ExitCodeOf(const Model& model) {
  if (!model.result_status) return static_cast<int>(model.result_status.error().kind);
  const bool is_done = model.applied || model.undone || model.screen == Screen::kReport;
  return is_done ? 0 : static_cast<int>(ErrorKind::kRefused);
}

View Show(const Model& model) {
  if (model.overlay != Overlay::kNone) return ShowOverlay(model);
  if (model.work.running) return ShowWork(model);
  View view = FunctionsOf(model.screen).show(model);
  AddUsual(view);
  for (std::size_t i = 0; i < view.fields.size(); ++i) {
    Field& field = view.fields[i];
    field.hidden = !field.value.empty() && model.hidden_fields.contains({model.screen, i});
    // The reason would quote it.
    if (field.hidden && !field.error.empty()) field.error = "the pasted text is not a valid value";
  }
  return view;
}

Effects Do(Model& model, Action action) {
  const View view = Show(model);
  if (!Offers(view, action)) return {};
  if (model.overlay != Overlay::kNone) return DoInOverlay(model, action);
  constexpr std::pair<Action, Overlay> kOverlays[] = {{Action::kHelp, Overlay::kHelp},
                                                      {Action::kLog, Overlay::kLog},
                                                      {Action::kDetails, Overlay::kDetails},
                                                      {Action::kQuit, Overlay::kQuit}};
  for (const auto& [opens, overlay] : kOverlays) {
    if (action != opens) continue;
    OpenOverlay(model, overlay);
    return {};
  }
  if (action == Action::kLines) return With(UseLines{});
  if (model.work.running) {
    if (action == Action::kBack) model.work.abandoned = true;
    return {};
  }
  return FunctionsOf(model.screen).act(model, action);
}

Effects Choose(Model& model, std::size_t choice) {
  const View view = Show(model);
  if (choice >= view.choices.size() || !view.choices[choice].selectable) return {};
  if (model.overlay == Overlay::kQuit) {
    constexpr Action kAnswers[] = {Action::kYes, Action::kNo, Action::kPowerOff};
    return DoInOverlay(model, kAnswers[choice]);
  }
  const auto function = FunctionsOf(model.screen).choose;
  if (model.work.running || function == nullptr) return {};
  model.spots[model.screen].focus = static_cast<int>(view.fields.size() + choice);
  return function(model, choice);
}

Effects Mark(Model& model, std::size_t choice) {
  const auto function = FunctionsOf(model.screen).mark;
  return function == nullptr ? Effects{} : function(model, choice);
}

Effects Fill(Model& model, std::size_t field, std::string_view value) {
  const auto function = FunctionsOf(model.screen).fill;
  return function == nullptr ? Effects{} : function(model, field, value);
}

Effects Hear(Model& model, Report report) {
  Work& work = model.work;
  if (auto* began = std::get_if<StageBegan>(&report)) {
    work.stage = began->stage;
    work.stage_began = model.now;
    work.done = work.total = 0;
    return {};
  }
  if (auto* ended = std::get_if<StageEnded>(&report)) {
    const auto& stage = ended->stage;
    Log(model, fmt::format("{:<9} {:<6} {}", report::Name(stage.stage), stage.ok ? "ok" : "FAILED",
                           stage.text));
    work.stages.push_back(stage);
    work.stage.reset();
    return {};
  }
  if (auto* progressed = std::get_if<Progressed>(&report)) {
    work.done = progressed->done;
    work.total = progressed->total;
    return {};
  }
  auto& finished = std::get<Finished>(report);
  if (!finished.status) {
    for (const auto& line : ErrorLines(finished.status.error())) Log(model, line.text);
  }
  work.running = false;
  work.stage.reset();
  if (work.abandoned) {
    model.notice = {Text("Stopped. Nothing was changed.")};
    return {};
  }
  return Arrive(model, std::move(finished));
}

Effects Tick(Model& model) {
  if (model.refused_until != 0 && model.now >= model.refused_until) {
    model.refused_until = 0;
    ++model.refused;
    model.notice = {
        Text("The pasted text is not a valid answer here. The text was discarded and not shown.",
             Style::kWarn)};
  }
  if (model.secret_ends == 0 || model.now < model.secret_ends) return {};
  model.secret_ends = 0;
  const bool is_typed = model.screen == Screen::kSecret && model.step == SecretStep::kTyping;
  return is_typed ? kSecretScreen.act(model, Action::kContinue) : Effects{};
}

void BeginPauseAgain(Model& model) {
  for (auto* end : {&model.refused_until, &model.secret_ends}) {
    if (*end != 0) *end = model.now + kQuietMilliseconds;
  }
}

std::int64_t NextTick(const Model& model) {
  return model.refused_until != 0 ? model.refused_until : model.secret_ends;
}

void Log(Model& model, std::string line) {
  model.log.push_back(std::move(line));
  if (model.log.size() > kLogLines) model.log.pop_front();
}

// ---- what the screens share ----

View Blank(const Model& model) {
  View view;
  view.title = Title(model.screen);
  // The same for screens that belong together; without a disk there is no secret.
  constexpr int kSteps[] = {1, 2, 3, 4, 4, 4, 4, 5, 6, 7};
  const int less = NeedsSecret(model) ? 0 : 1;
  const int step = kSteps[static_cast<std::size_t>(model.screen)];
  view.step = step - (step > 3 ? less : 0);
  view.steps = 7 - less;
  const Spot spot = model.spots.contains(model.screen) ? model.spots.at(model.screen) : Spot();
  view.focus = spot.focus;
  view.scroll = spot.scroll;
  view.notice = model.notice;
  return view;
}

void GoTo(Model& model, Screen screen) {
  model.screen = screen;
  model.notice.clear();
  model.spots[screen].scroll = 0;
}

Effects Start(Model& model, TaskKind kind, std::string what, Task task) {
  model.work = Work{};
  model.work.running = true;
  model.work.kind = kind;
  Log(model, "-- " + what);
  model.work.what = std::move(what);
  model.work.began = model.work.stage_began = model.now;
  model.notice.clear();
  return With(StartTask{std::move(task)});
}

void WipeSecret(Model& model) {
  model.secret = secret::TypedText();
  model.secret_ends = 0;
}

bool NeedsSecret(const Model& model) { return model.setup.data_directories.empty(); }

bool IsEncrypted(const Model& model) {
  return std::ranges::any_of(model.places,
                             [](const Place& place) { return !place.luks_uuid.empty(); });
}

void AddTarget(const Model& model, View& view) {
  auto position = view.body.begin();
  if (position != view.body.end()) ++position;
  position = std::find_if(position, view.body.end(), [](const Line& line) {
    return !line.label.empty() || line.text.empty();
  });
  view.body.insert(position, Labelled("target", model.place.Name()));
}

std::vector<Line> ErrorLines(const Error& error) {
  std::vector<Line> lines = {Text("error: " + error.message, Style::kBad)};
  if (!error.hint.empty()) lines.push_back(Text("what next: " + error.hint));
  return lines;
}

}  // namespace rescue::tui
