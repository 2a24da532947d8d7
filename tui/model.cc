#include "tui/model.h"

#include "tui/screens.h"

namespace rescue::tui {
namespace {

constexpr std::size_t kLogLines = 2000;

Page ScreenPage(const Model& model) {
  constexpr Page (*kPages[])(const Model&) = {
      DisksPage,   SecretPage,   SituationPage,     ConfirmPage, DonePage, OthersMayRunPage,
      OptionsPage, SettingsPage, RestoreTargetPage, BackupsPage, MorePage};
  static_assert(std::size(kPages) == CountOf<Screen>());
  Page page = kPages[static_cast<std::size_t>(model.screen)](model);
  View& view = page.view;
  std::vector<Command> commands = {{Action::kContinue, "Continue"}};
  if (!model.history.empty()) commands.push_back({Action::kBack, "Back"});
  commands.push_back({Action::kHelp, "Help"});
  std::ranges::move(view.commands, std::back_inserter(commands));
  commands.push_back({Action::kMenu, "Menu"});
  commands.push_back({Action::kLog, "Log"});
  commands.push_back({Action::kLines, "Line mode"});
  view.commands = std::move(commands);
  for (std::size_t i = 0; i < view.fields.size(); ++i) {
    Field& field = view.fields[i];
    field.hidden = !field.value.empty() && model.hidden_fields.contains({model.screen, i});
    // The reason would quote it.
    if (field.hidden && !field.error.empty()) field.error = "this is not a valid value";
  }
  return page;
}

// Much of the text comes from libraries, which write for a wide terminal.
void AdaptText(const ShortNames& names, View& view) {
  const auto adapt = [&](std::string& text) { text = names.In(std::move(text)); };
  const auto adapt_lines = [&](std::vector<Line>& lines) {
    for (Line& line : lines) {
      if (line.style != Style::kCommand) adapt(line.text);
    }
  };
  adapt_lines(view.body);
  adapt_lines(view.notice);
  adapt(view.question);
  for (Field& field : view.fields) {
    adapt(field.note);
    adapt(field.error);
  }
  for (Choice& choice : view.choices) {
    adapt(choice.label);
    adapt_lines(choice.details);
  }
}

void PlaceFocus(const Spot& spot, View& view) {
  view.scroll = spot.scroll;
  if (spot.focus && view.CanHaveFocus(*spot.focus)) view.focus = *spot.focus;
  for (int item = 0; item < view.items() && !view.CanHaveFocus(view.focus); ++item) {
    view.focus = item;
  }
  if (!view.CanHaveFocus(view.focus)) view.focus = -1;
}

Page CurrentPage(const Model& model) {
  Page page = model.work.running ? WorkPage(model) : ScreenPage(model);
  const auto spot = model.spots.find(model.screen);
  if (model.overlay != Overlay::kNone) {
    page = OverlayPage(model, page);
    PlaceFocus(model.overlay_spot, page.view);
  } else if (!model.work.running) {
    PlaceFocus(spot == model.spots.end() ? Spot() : spot->second, page.view);
  }
  // The log and the details keep the full names.
  const bool keeps_names = model.overlay == Overlay::kLog || model.overlay == Overlay::kDetails;
  AdaptText(keeps_names ? ShortNames() : model.names, page.view);
  page.view.can_be_copied = model.has_clipboard;
  return page;
}

Effects OpenOverlay(Model& model, Overlay overlay) {
  model.overlay = overlay;
  model.overlay_spot = {};
  // Nothing starts by itself behind it.
  model.secret_ends = 0;
  return {};
}

}  // namespace

int FunctionKeyOf(Action action) {
  constexpr int kKeys[] = {0, 0, 1, 2, 3, 4, 9, 10};
  static_assert(std::size(kKeys) == CountOf<Action>());
  return kKeys[static_cast<std::size_t>(action)];
}

char LetterOf(Action action) {
  constexpr char kLetters[] = {0, 'b', 'h', 'l', 'd', 0, 't', 'q'};
  static_assert(std::size(kLetters) == CountOf<Action>());
  return kLetters[static_cast<std::size_t>(action)];
}

std::string_view Title(Screen screen) {
  return WordFor(screen, {"Disks", "Secret", "What happened", "Confirm", "What to do next",
                          "Check the other machines", "Other repairs", "Settings",
                          "Disk to restore", "Restore a backup", "Report and undo"});
}

int ExitCodeOf(const Model& model) {
  if (!model.result_status) return static_cast<int>(model.result_status.error().kind);
  const Verdict verdict = model.assessment.verdict;
  const bool can_start = verdict == Verdict::kNothingToDo || verdict == Verdict::kStartMajority;
  const bool is_done = model.applied || model.undone || model.is_resuming ||
                       (can_start && !WeighStart(model).needs_consent);
  return is_done ? 0 : static_cast<int>(ErrorKind::kRefused);
}

bool IsClaimed(const Model& model) {
  const bool is_typing = !Trimmed(model.secret.text()).empty() || !model.typed_confirmation.empty();
  return model.is_claimed || is_typing;
}

View Show(const Model& model) { return CurrentPage(model).view; }

Effects Begin(Model& model) {
  model.report_path = model.setup.report_path;
  if (UsesDisks(model)) return Scan(model);
  model.marks.assign(model.setup.data_directories.size(), true);
  return {};
}

void SeeDevices(Model& model, const std::set<std::string>& devices) {
  if (!model.devices || !model.setup.disks.empty()) return;
  const bool is_on_disks = model.screen == Screen::kDisks;
  const bool has_new =
      is_on_disks ? devices != *model.devices : !std::ranges::includes(*model.devices, devices);
  if (has_new && !model.has_new_devices) {
    // Comparing the new disk becomes the default, whatever was chosen before.
    model.spots.erase(Screen::kSituation);
    model.spots.erase(Screen::kOthersMayRun);
  }
  model.has_new_devices = has_new;
}

Effects Do(Model& model, Action action) {
  const Page page = CurrentPage(model);
  if (!compat::Contains(page.view.commands, action, &Command::action)) return {};
  switch (action) {
    case Action::kContinue:
      return page.on_enter ? page.on_enter(model) : Effects{};
    case Action::kBack:
      return page.on_back ? page.on_back(model) : GoBack(model);
    case Action::kHelp:
      return OpenOverlay(model, Overlay::kHelp);
    case Action::kLog:
      return OpenOverlay(model, Overlay::kLog);
    case Action::kDetails:
      return OpenOverlay(model, Overlay::kDetails);
    case Action::kShowInput:
      model.shows_secret = !model.shows_secret;
      return {};
    case Action::kLines:
      return With(UseLines{});
    case Action::kMenu:
      break;
  }
  if (model.overlay != Overlay::kMenu) return OpenOverlay(model, Overlay::kMenu);
  // Ctrl-C twice leaves. The rescue image has nothing behind the wizard, so it begins anew.
  if (model.setup.appliance) return StartOver(model);
  return With(ForgetKeys{}, Leave{.exit_code = ExitCodeOf(model)});
}

Effects Choose(Model& model, std::size_t choice) {
  const Page page = CurrentPage(model);
  if (choice >= page.view.choices.size() || !page.view.choices[choice].selectable) return {};
  if (model.overlay == Overlay::kNone) {
    model.spots[model.screen].focus = static_cast<int>(page.view.fields.size() + choice);
  }
  return page.on_choose[choice](model);
}

Effects Mark(Model& model, std::size_t choice) {
  const View view = Show(model);
  if (choice >= view.choices.size() || !view.choices[choice].marked) return {};
  // Only the Disks screen has boxes, and they come first.
  model.marks[choice] = !model.marks[choice];
  model.notice.clear();
  return {};
}

Effects Fill(Model& model, std::size_t field, std::string_view value) {
  const Page page = CurrentPage(model);
  if (field < page.on_fill.size() && page.on_fill[field]) page.on_fill[field](model, value);
  return {};
}

Effects Hear(Model& model, Report report) {
  Work& work = model.work;
  if (auto* began = std::get_if<StageBegan>(&report)) {
    work.stage = began->stage;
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
    if (work.total == 0 || progressed->done < work.done) {
      work.measured_since = model.now;
      work.done_before = progressed->done;
    }
    work.done = progressed->done;
    work.total = progressed->total;
    return {};
  }
  auto& finished = std::get<Finished>(report);
  if (model.setup.appliance) {
    guide::UseImageHints(finished.status, &finished.outcome);
    guide::UseImageHints(finished.examined);
  }
  if (!finished.status) {
    const Error& error = finished.status.error();
    Log(model, "Error: " + error.message);
    const std::vector<Line> lines = ErrorLines(error);
    for (const Line& line : std::span(lines).subspan(1)) Log(model, line.text);
  }
  work.running = false;
  work.stage.reset();
  model.is_unsealed = model.is_unsealed || finished.has_unsealed;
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
        Text(fmt::format("The {} is not a valid answer here. It was discarded and not shown.",
                         model.has_clipboard ? "pasted text" : "input"),
             Style::kWarn)};
  }
  const bool is_idle = !model.work.running && model.overlay == Overlay::kNone && !model.pasting;
  if (model.has_new_devices && is_idle && model.screen == Screen::kDisks) return Scan(model);
  if (model.secret_ends == 0 || model.now < model.secret_ends) return {};
  model.secret_ends = 0;
  return model.screen == Screen::kSecret ? Do(model, Action::kContinue) : Effects{};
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

Page Blank(const Model& model) {
  Page page;
  page.view.title = Title(model.screen);
  page.view.notice = model.notice;
  if (model.purpose == Purpose::kSeal) return page;
  constexpr int kSteps[] = {1, 2, 3, 4, 5, 3, 3, 3, 3, 3, 5};
  static_assert(std::size(kSteps) == CountOf<Screen>());
  const int step = kSteps[static_cast<std::size_t>(model.screen)];
  const std::vector<Place> places = MarkedPlaces(model);
  const bool has_secret =
      UsesDisks(model) && (places.empty() || std::ranges::any_of(places, IsEncrypted));
  page.view.step = has_secret || step == 1 ? step : step - 1;
  page.view.steps = has_secret ? 5 : 4;
  return page;
}

void Jump(Model& model, Screen screen, std::vector<Screen> history) {
  model.history = std::move(history);
  model.screen = screen;
  model.notice.clear();
  model.spots.erase(screen);
  model.shows_secret = false;
}

Effects Open(Model& model, Screen screen) {
  std::vector<Screen> history = model.history;
  history.push_back(model.screen);
  Jump(model, screen, std::move(history));
  return {};
}

Effects GoBack(Model& model) {
  model.screen = model.history.back();
  model.history.pop_back();
  model.notice.clear();
  if (model.screen != Screen::kSecret && model.screen != Screen::kConfirm) {
    model.purpose = Purpose::kRescue;
    model.to_seal = {};
    model.new_pin = {};
  }
  return {};
}

Effects WipeKeys(Model& model) {
  model.unlocked.clear();
  model.is_key_restricted = false;
  model.is_tpm_spent = model.is_tpm_spent || std::exchange(model.is_unsealed, false);
  return With(ForgetKeys{});
}

Effects StartOver(Model& model) {
  Effects effects = WipeKeys(model);
  Model anew;
  anew.setup = std::move(model.setup);
  anew.log = std::move(model.log);
  anew.now = model.now;
  anew.has_written = model.has_written;
  anew.is_tpm_spent = model.is_tpm_spent;
  model = std::move(anew);
  std::ranges::move(Begin(model), std::back_inserter(effects));
  return effects;
}

void AddLeave(const Model& model, Page& page, std::string_view then) {
  const bool powers_off = model.setup.appliance;
  const Leave leave =
      powers_off ? Leave{host::AtEnd::kPowerOff, 0} : Leave{.exit_code = ExitCodeOf(model)};
  page.Add(Choice{fmt::format("{}{}", powers_off ? "Power off" : "Quit", then)},
           [leave](Model&) { return With(ForgetKeys{}, leave); });
}

Effects Start(Model& model, TaskKind kind, std::string what, Task task) {
  model.work = Work{};
  model.work.running = true;
  model.work.kind = kind;
  if (model.work.writes()) model.is_claimed = true;
  Log(model, what + ":");
  model.work.what = std::move(what);
  model.work.began = model.now;
  model.notice.clear();
  return With(StartTask{std::move(task)});
}

void WipeSecret(Model& model) {
  model.secret = secret::TypedText();
  model.secret_ends = 0;
}

}  // namespace rescue::tui
