#include "tui/wizard.h"

#include <langinfo.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "rescue/common/base/signals_wait.h"
#include "rescue/repair/report/answer.h"
#include "tui/console.h"
#include "tui/messages.h"

namespace rescue::tui {
namespace {

constexpr std::int64_t kScreenMilliseconds = 250;   // between two pictures without a key
constexpr std::int64_t kSerialMilliseconds = 1000;  // the same on a serial line
constexpr std::int64_t kReopenMilliseconds = 1000;
constexpr std::int64_t kClockMilliseconds = 1000;
// A terminal that is attached late, or reconnects, has missed what was drawn. So an idle screen is
// repeated, and a key that follows a pause redraws all of it.
constexpr std::int64_t kRepeatMilliseconds = 5000;
constexpr std::int64_t kPauseMilliseconds = 2000;

std::int64_t Now() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

std::string TypeOf(const std::string& console) {
  if (console.empty()) {
    const char* type = std::getenv("TERM");
    return type == nullptr ? "" : type;
  }
  const std::string name = LastName(console);
  const bool screen =
      name.starts_with("tty") && name.size() > 3 && name[3] >= '0' && name[3] <= '9';
  // What systemd takes for lines of which it knows nothing.
  return screen ? "linux" : "vt220";
}

bool EncodesUtf8() { return std::string_view(::nl_langinfo(CODESET)) == "UTF-8"; }

struct Encoding {
  bool own_terminal = false;  // takes UTF-8, says the environment
  bool possible = false;      // ncurses encodes by the locale; without one it writes blanks
};

Encoding FindEncoding() {
  Encoding encoding;
  (void)std::setlocale(LC_CTYPE, "");
  encoding.own_terminal = EncodesUtf8();
  for (const char* locale : {"C.UTF-8", "en_US.UTF-8"}) {
    if (!encoding.possible && std::setlocale(LC_CTYPE, locale) != nullptr) {
      encoding.possible = EncodesUtf8();
    }
  }
  return encoding;
}

class Wizard {
 public:
  explicit Wizard(const WizardOptions& options)
      : engine_(options.live, options.journal_directory),
        ends_with_line_(options.consoles.size() <= 1 && !options.setup.appliance) {
    model_.setup = options.setup;
    model_.now = Now();
    const Encoding encoding = FindEncoding();
    const bool colours = !options.mono && std::getenv("NO_COLOR") == nullptr;
    std::vector<std::string> paths = options.consoles;
    if (paths.empty()) paths.emplace_back();
    for (const auto& path : paths) {
      ConsoleOptions console;
      console.path = path;
      console.type = TypeOf(path);
      // The kernel's own screen is UTF-8; serial lines are asked.
      console.utf8 = path.empty() ? encoding.own_terminal : console.type == "linux";
      console.ascii_only = !encoding.possible;
      console.colours = colours;
      console.lines = options.interface == WizardOptions::Interface::kLines;
      console.ours = options.setup.appliance;
      slots_.push_back({std::make_unique<Console>(std::move(console))});
    }
    if (slots_.size() == 1) owner_ = 0;
    BlockSignals();
    if (options.setup.appliance) sources_.push_back(LogSource::Kernel());
  }

  int Run() {
    bool any = false;
    for (auto& slot : slots_) any = slot.console->Open() || any;
    if (!any && !model_.setup.appliance) return static_cast<int>(ErrorKind::kUsage);
    UntilLeft();
    if (!model_.setup.appliance && model_.result_status && !slots_.front().console->in_lines()) {
      SayWhatNext();
    }
    (void)host::CarryOut(leave_->machine);
    return leave_->exit_code;
  }

 private:
  void UntilLeft() {
    const QuietKernel quiet(model_.setup.appliance);
    Captured captured;
    sources_.emplace_back(captured.TakeReadEnd(), false);
    Handle(Begin(model_));
    while (!leave_) {
      ShowAll();
      Wait();
    }
    const std::string_view last_words =
        WordFor(leave_->machine, {"", "Powering off.", "Rebooting."});
    for (auto& slot : slots_) slot.console->Restore(last_words);
    engine_.Shutdown();
  }

  // The screens are gone now, and the steps after an apply are still to be done.
  void SayWhatNext() const {
    if (!model_.applied && !model_.undone) return;
    report::NextCommands next;
    if (const Place& place = model_.chosen().place; !place.is_disk()) {
      next.undo = place.CommandFor("undo");
      next.way = place.CommandFor("next");
    }
    const auto command = model_.undone ? session::Command::kUndo : session::Command::kApply;
    for (const auto& line : report::ToText(report::Answer(command, model_.result, next))) {
      (void)std::puts(line.c_str());
    }
  }

  struct Slot {
    std::unique_ptr<Console> console;
    std::int64_t shown_at = 0;
    std::int64_t reopen_at = 0;
    std::int64_t key_at = 0;
    std::string title = {};   // of the view that it shows
    bool changed = true;      // it shows what is not true any more
    bool urgent = true;       // and somebody waits for it
    bool everything = false;  // draw all of it again
  };

  // Every line has something new to show: at once, or when its next picture is due.
  void Changed(bool urgent) {
    for (auto& slot : slots_) {
      slot.changed = true;
      slot.urgent = slot.urgent || urgent;
    }
  }

  void BlockSignals() {
    SignalsWait::UntilTheEnd();
    sigset_t set;
    sigemptyset(&set);
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGWINCH, SIGTSTP}) {
      sigaddset(&set, number);
    }
    (void)::sigprocmask(SIG_BLOCK, &set, nullptr);
    // Writing to a terminal that is not ours any more must not stop us.
    (void)std::signal(SIGTTOU, SIG_IGN);
    signals_ = UniqueFd(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
  }

  bool InCharge(std::size_t number) const { return owner_ == number; }

  // Until the first key, every console shows the wizard itself.
  bool Watches(std::size_t number) const { return owner_ && !InCharge(number); }

  std::string OwnerName() const { return owner_ ? slots_[*owner_].console->name() : ""; }

  // ---- out ----

  std::int64_t Interval(const Console& console) const {
    return console.is_serial() ? kSerialMilliseconds : kScreenMilliseconds;
  }

  void ShowAll() {
    for (std::size_t i = 0; i < slots_.size(); ++i) {
      Slot& slot = slots_[i];
      Console& console = *slot.console;
      // A line that still has bytes on their way gets the next picture when they are gone.
      if (!console.is_open() || console.is_busy()) continue;
      if (!slot.changed || (!slot.urgent && model_.now < slot.shown_at + Interval(console)))
        continue;
      slot.shown_at = model_.now;
      slot.changed = slot.urgent = false;
      ShowOne(i);
      if (!console.Flush()) HangUp(slot);
    }
  }

  void ShowOne(std::size_t number) {
    Slot& slot = slots_[number];
    Console& console = *slot.console;
    const bool everything = std::exchange(slot.everything, false);
    if (!console.in_lines()) {
      const View view =
          Watches(number) ? ShowMirror(model_, OwnerName(), console.asks_takeover) : Show(model_);
      const bool is_new = std::exchange(slot.title, view.title) != view.title;
      console.ShowView(view, Watches(number) ? nullptr : &model_,
                       everything || (is_new && console.is_detachable()));
    }
    // Drawing may have found that the terminal cannot do it.
    if (!console.in_lines()) return;
    if (!Watches(number)) {
      console.line_mode.FitTo(console.columns());
      console.line_mode.SetScripted(console.is_pipe());
      console.Send(console.line_mode.Update(model_));
    } else {
      PrintMirror(console);
    }
  }

  void PrintMirror(Console& console) {
    const View view = ShowMirror(model_, OwnerName(), console.asks_takeover);
    std::string text;
    for (const auto& line : view.body) text += line.text + "\n";
    text += view.question + " ";
    if (text == console.mirror_shown) return;
    console.mirror_shown = text;
    console.Send("\n" + text);
  }

  // ---- in ----

  int Timeout() const {
    // Sizes of lines that send no signal are looked at, and a running task's seconds are shown.
    std::int64_t until = model_.now + kClockMilliseconds;
    const auto at = [&](std::int64_t moment) {
      if (moment != 0) until = std::min(until, moment);
    };
    at(NextTick(model_));
    for (const auto& slot : slots_) {
      if (!WaitsForQuestion(*slot.console)) at(slot.console->keys.due());
      if (!slot.console->is_open()) {
        at(slot.reopen_at);
      } else if (slot.changed && !slot.console->is_busy()) {
        at(slot.urgent ? model_.now : slot.shown_at + Interval(*slot.console));
      }
    }
    return static_cast<int>(std::clamp<std::int64_t>(until - Now(), 0, kClockMilliseconds));
  }

  void Wait() {
    std::vector<pollfd> fds;
    const auto add = [&](int fd, short events) { fds.push_back({fd, events, 0}); };
    add(signals_.get(), POLLIN);
    add(engine_.fd(), POLLIN);
    for (const auto& source : sources_) add(source.fd(), POLLIN);
    const std::size_t first = fds.size();
    for (const auto& slot : slots_) {
      const Console& console = *slot.console;
      const bool reads = console.is_open() && !WaitsForQuestion(console) &&
                         !(console.is_pipe() && console.keys.HoldsBytes());
      add(reads ? console.in() : -1, POLLIN);
      add(console.is_open() && console.is_busy() ? console.out() : -1, POLLOUT);
    }
    (void)::poll(fds.data(), fds.size(), Timeout());
    const std::int64_t before = model_.now;
    model_.now = Now();
    // On a busy machine much may have come since; pauses tell a paste from keys, so what was there
    // by now is read first.
    (void)::poll(fds.data(), fds.size(), 0);
    if (fds[0].revents != 0) HearSignals();
    if (fds[1].revents != 0) HearEngine();
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      if (fds[2 + i].revents == 0) continue;
      sources_[i].Read(model_);
      if (model_.overlay == Overlay::kLog) Changed(false);
    }
    for (std::size_t i = 0; i < slots_.size(); ++i) {
      if ((fds[first + 2 * i].revents) != 0) HearConsole(i);
      if ((fds[first + 2 * i + 1].revents) != 0 && !slots_[i].console->Flush()) HangUp(slots_[i]);
    }
    PassTime(before);
  }

  // A pipe's answers are read one question at a time; a person may type ahead, and stop a task.
  bool WaitsForQuestion(const Console& console) const {
    return console.is_pipe() &&
           ((model_.work.running && model_.overlay == Overlay::kNone) || model_.secret_ends != 0);
  }

  void PassTime(std::int64_t before) {
    const bool waited = NextTick(model_) != 0;
    if (model_.devices && model_.now / 1000 != before / 1000) LookForDevices();
    Handle(Tick(model_));
    if (waited && NextTick(model_) == 0) Changed(true);
    // The end of the boot has a lower priority than we have, and a scan waits for it. On a slow
    // machine, drawing a clock would keep it from ever finishing.
    const bool is_scanning = model_.work.running && model_.work.kind == TaskKind::kFind;
    if (model_.work.running && !is_scanning && model_.now / 1000 != before / 1000) Changed(false);
    for (std::size_t i = 0; i < slots_.size(); ++i) {
      Slot& slot = slots_[i];
      HearKeys(i);
      if (!slot.console->is_open()) {
        if (model_.now < slot.reopen_at) continue;
        slot.reopen_at = model_.now + kReopenMilliseconds;
        if (slot.console->Open()) Redraw(slot);
      } else if (slot.console->CheckSize()) {
        slot.console->FitFace();
        Redraw(slot);
      } else if (!is_scanning && !slot.changed &&
                 model_.now >= slot.shown_at + kRepeatMilliseconds) {
        // The terminal's answer must not get between the characters of a secret.
        GreetNewcomer(slot, /*asks_size=*/!owner_);
      }
    }
  }

  void LookForDevices() {
    const bool had_new_devices = model_.has_new_devices;
    SeeDevices(model_, ListBlockDevices());
    if (model_.has_new_devices != had_new_devices) Changed(true);
  }

  void GreetNewcomer(Slot& slot, bool asks_size) {
    Console& console = *slot.console;
    if (!console.is_detachable() || console.in_lines() || console.is_busy()) return;
    if (asks_size) console.AskSize();
    Redraw(slot);
  }

  void Redraw(Slot& slot) { slot.everything = slot.changed = slot.urgent = true; }

  void HearSignals() {
    signalfd_siginfo info{};
    while (::read(signals_.get(), &info, sizeof(info)) == sizeof(info)) {
      if (info.ssi_signo == SIGINT) {
        Handle(Do(model_, Action::kMenu));
        Changed(true);
      }
      if (info.ssi_signo == SIGTERM) ending_ = true;
      // With several lines, or on our own machine, one that hangs up is no reason to go.
      if (info.ssi_signo == SIGHUP && ends_with_line_) ending_ = true;
    }
    LeaveIfEnding();
  }

  // What is being written is brought to its end first.
  void LeaveIfEnding() {
    if (!ending_ || (model_.work.running && model_.work.writes())) return;
    leave_ = Leave{.exit_code = ExitCodeOf(model_)};
  }

  void HearEngine() {
    for (auto& report : engine_.Take()) {
      // A stage or a result is shown at once, progress when it is due.
      Changed(!std::holds_alternative<Progressed>(report));
      Handle(Hear(model_, std::move(report)));
    }
    LeaveIfEnding();
  }

  void HangUp(Slot& slot) {
    slot.console->HangUp();
    slot.reopen_at = model_.now + kReopenMilliseconds;
    if (!ends_with_line_) return;
    // Nobody can come back to a terminal of its own.
    ending_ = true;
    LeaveIfEnding();
  }

  void HearConsole(std::size_t number) {
    Slot& slot = slots_[number];
    Console& console = *slot.console;
    const ssize_t got = console.Read(input_);
    if (got < 0) return HangUp(slot);
    const ByteView bytes = ByteView(input_.Reveal()).first(static_cast<std::size_t>(got));
    if (InCharge(number)) BeginPauseAgain(model_);
    console.keys.Push(bytes, model_.now);
    HearKeys(number);
    // It may have been a secret.
    Wipe(input_.Reveal().first(static_cast<std::size_t>(got)));
  }

  void HearKeys(std::size_t number) {
    const Slot& slot = slots_[number];
    // An answer from a pipe follows its question: what is to be shown comes first.
    const auto waits = [&] {
      return slot.console->is_pipe() && (slot.changed || WaitsForQuestion(*slot.console));
    };
    while (!leave_ && !waits()) {
      const auto key = slot.console->keys.Next(model_.now);
      if (!key) return;
      HearKey(number, *key);
    }
  }

  void HearKey(std::size_t number, const Key& key) {
    Slot& slot = slots_[number];
    Console& console = *slot.console;
    if (key.kind == Key::Kind::kCursorAt) {
      if (!console.HearCursor(key.number, key.column)) return;
      console.FitFace();
      return Redraw(slot);
    }
    const std::int64_t last_key_at = std::exchange(slot.key_at, model_.now);
    if (key.kind == Key::Kind::kControlL) return Refresh(slot);
    if (last_key_at == 0 || model_.now >= last_key_at + kPauseMilliseconds) {
      // The terminal's answer must not get between the characters of a secret.
      const bool is_text = key.kind == Key::Kind::kCharacter || key.kind == Key::Kind::kPasteBegin;
      GreetNewcomer(slot, /*asks_size=*/!is_text);
    }
    if (!owner_) {
      owner_ = number;
      Changed(true);
    }
    if (!InCharge(number)) return HearWatcher(number, key);
    if (BelongsToRefused(model_, key)) return;
    if (console.in_lines()) {
      std::string text;
      Handle(console.line_mode.Press(model_, key, text));
      console.Send(text);
      // A character is its own echo.
      if (key.kind != Key::Kind::kCharacter) Changed(true);
      return;
    }
    Changed(true);
    Handle(Press(model_, key));
  }

  void Refresh(Slot& slot) {
    Console& console = *slot.console;
    if (console.is_too_small()) {
      console.TryScreen();
    } else if (console.in_lines()) {
      console.line_mode = LineMode();
      console.mirror_shown.clear();
    } else {
      (void)console.CheckSize();
      console.AskSize();
    }
    Redraw(slot);
  }

  // A key on a console that is not in charge; in line mode an answer ends with its line.
  void HearWatcher(std::size_t number, Key key) {
    Console& console = *slots_[number].console;
    Changed(true);
    // What is pasted takes nothing over.
    if (key.kind == Key::Kind::kPasteBegin || key.kind == Key::Kind::kPasteEnd) {
      console.pasting = key.kind == Key::Kind::kPasteBegin;
      console.said = 0;
      return;
    }
    if (console.pasting) return;
    if (console.in_lines()) {
      if (key.kind == Key::Kind::kCharacter && console.said == 0) console.said = key.character;
      if (key.kind != Key::Kind::kEnter) return;
      console.mirror_shown.clear();
      if (console.said != 0) key = Key{Key::Kind::kCharacter, std::exchange(console.said, 0)};
    }
    const bool agrees = console.asks_takeover && key == Key{Key::Kind::kCharacter, U'y'};
    console.asks_takeover = key.kind == Key::Kind::kEnter;
    if (agrees) TakeOver(number);
  }

  void TakeOver(std::size_t number) {
    Log(model_, fmt::format("taken over by {}", slots_[number].console->name()));
    slots_[*owner_].console->line_mode = LineMode();
    model_.shows_secret = false;
    owner_ = number;
    slots_[number].console->asks_takeover = false;
    slots_[number].console->line_mode = LineMode();
    Changed(true);
  }

  // ---- effects ----

  void Handle(Effects effects) {
    for (auto& effect : effects) {
      Changed(true);
      if (auto* start = std::get_if<StartTask>(&effect)) {
        engine_.Start(std::move(start->task));
      } else if (std::holds_alternative<ForgetKeys>(effect)) {
        engine_.Forget();
      } else if (std::holds_alternative<UseLines>(effect)) {
        if (owner_) slots_[*owner_].console->SetLines(true);
      } else if (std::holds_alternative<UseScreen>(effect)) {
        if (owner_) slots_[*owner_].console->TryScreen();
      } else {
        leave_ = std::get<Leave>(effect);
      }
    }
  }

  Engine engine_;
  bool ends_with_line_;
  Model model_;
  std::vector<Slot> slots_;
  std::optional<std::size_t> owner_;
  std::vector<LogSource> sources_;
  UniqueFd signals_;
  SecretBytes input_{4096};
  bool ending_ = false;
  std::optional<Leave> leave_;
};

}  // namespace

int RunWizard(const WizardOptions& options) { return Wizard(options).Run(); }

}  // namespace rescue::tui
