#include "tui/wizard.h"

#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <csignal>

#include "tui/client_session.h"
#include "tui/messages.h"
#include "tui/screens.h"
#include "tui/wizard_process.h"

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
constexpr std::int64_t kOfferMilliseconds = 1000;  // between two offers to a JSON-RPC client

std::int64_t Now() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

class Wizard {
 public:
  explicit Wizard(const WizardOptions& options)
      : engine_(options.live, options.journal_directory),
        rpc_(options.rpc),
        ends_with_line_(options.consoles.size() <= 1 && !options.setup.appliance) {
    model_.setup = options.setup;
    model_.now = Now();
    for (ConsoleOptions& console : ConsolesFor(options)) {
      slots_.push_back({std::make_unique<Console>(std::move(console))});
    }
    if (slots_.size() == 1 && !slots_.front().console->is_shared()) owner_ = 0;
    if (options.setup.appliance) sources_.push_back(LogSource::Kernel());
  }

  int Run() {
    bool any = false;
    for (auto& slot : slots_) any = slot.console->Open() || any;
    if (!any && !model_.setup.appliance) return static_cast<int>(ErrorKind::kUsage);
    UntilLeft();
    if (!model_.setup.appliance && model_.result_status && !slots_.front().console->in_lines()) {
      PrintNextSteps(model_);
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
      if (client_) ServeClient();
    }
    if (client_) client_->End();
    const std::string_view last_words =
        WordFor(leave_->machine, {"", "Powering off.", "Rebooting."});
    for (auto& slot : slots_) slot.console->Restore(last_words);
    engine_.Shutdown();
  }

  struct Slot {
    std::unique_ptr<Console> console;
    std::int64_t shown_at = 0;
    std::int64_t reopen_at = 0;
    std::int64_t key_at = 0;
    std::int64_t offer_at = 0;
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

  bool InCharge(std::size_t number) const { return owner_ == number; }

  // Until the first key or greeting, every console shows the wizard itself.
  bool Watches(std::size_t number) const { return client_ || (owner_ && !InCharge(number)); }

  View ViewForWatcher(const Console& console) const {
    if (!client_) return ShowMirror(model_, slots_[*owner_].console->name(), console.asks_takeover);
    return client_->Show(console.asks_takeover, console.in_lines() && !console.asks_takeover);
  }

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
    if (!Watches(number)) model_.has_clipboard = console.has_clipboard();
    if (!console.in_lines()) {
      const View view = Watches(number) ? ViewForWatcher(console) : Show(model_);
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
      console.PrintMirror(ViewForWatcher(console));
    }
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
    add(client_ ? client_->fd() : -1, POLLIN);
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
    if (fds[2].revents != 0) HearClientWork();
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      if (fds[3 + i].revents == 0) continue;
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
    if (!client_) {
      if (model_.devices && model_.now / 1000 != before / 1000) LookForDevices();
      Handle(Tick(model_));
    }
    if (waited && NextTick(model_) == 0) Changed(true);
    model_.work.activity = Activity::Current();
    // The end of the boot has a lower priority than we have, and a scan waits for it. On a slow
    // machine, drawing a clock every second would keep it from ever finishing.
    const bool is_scanning = model_.work.running && model_.work.kind == TaskKind::kFind;
    const std::int64_t period = is_scanning ? 5000 : 1000;
    if (model_.work.running && model_.now / period != before / period) Changed(false);
    for (std::size_t i = 0; i < slots_.size(); ++i) {
      Slot& slot = slots_[i];
      HearKeys(i);
      if (slot.console->is_shared()) OfferToClients(slot);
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
      if (info.ssi_signo == SIGINT && !client_) {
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
    if (!model_.work.running) {
      std::ranges::move(std::exchange(client_result_, {}), std::back_inserter(model_.notice));
    }
    LeaveIfEnding();
  }

  void HangUp(Slot& slot) {
    slot.console->HangUp();
    if (client_ && client_->IsOn(*slot.console)) client_->ConsoleHungUp();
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
    const auto bytes = input_.Reveal().first(static_cast<std::size_t>(got));
    if (InCharge(number)) BeginPauseAgain(model_);
    console.keys.Push(console.is_shared() ? HearClient(number, bytes) : bytes, model_.now);
    HearKeys(number);
    // It may have been a secret.
    Wipe(bytes);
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
      was_claimed_ = was_claimed_ || IsClaimed(model_) || model_.pasting;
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
    if (!owner_ && !client_) GiveControl(number);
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

  void HearWatcher(std::size_t number, const Key& key) {
    Console& console = *slots_[number].console;
    Changed(true);
    const bool agrees = console.AgreesToTakeOver(key);
    if (client_ && client_->is_running()) {
      console.asks_takeover = false;
    } else if (agrees) {
      TakeOver(number);
    }
  }

  void TakeOver(std::size_t number) {
    Log(model_, fmt::format("taken over by {}", slots_[number].console->name()));
    if (client_) DismissClient();
    if (owner_) slots_[*owner_].console->line_mode = LineMode();
    model_.shows_secret = false;
    slots_[number].console->line_mode = LineMode();
    GiveControl(number);
  }

  void GiveControl(std::size_t number) {
    owner_ = number;
    slots_[number].console->AllowFlowControl(true);
    Changed(true);
  }

  // ---- a JSON-RPC client in place of a person ----

  // A stray key, such as the Enter that wakes a cloud's console, does not keep a client out.
  bool IsFree() const { return !client_ && !IsClaimed(model_); }
  // The first scan ends only when the machine has been locked down, so a client waits for it too.
  bool AcceptsClient() const { return IsFree() && !model_.work.running; }

  void OfferToClients(Slot& slot) {
    Console& console = *slot.console;
    console.input.Expire(model_.now);
    const bool is_free = IsFree();
    // The bytes of a console that nobody reads must not pile up.
    if (!console.is_open() || console.is_busy() || model_.now < slot.offer_at) return;
    if (is_free && !AcceptsClient()) return;
    slot.offer_at = model_.now + kOfferMilliseconds;
    const bool is_served = client_ && client_->IsOn(console);
    const auto state = is_served ? rpc::kConsoleServesCalls : rpc::kConsoleIsTaken;
    console.Send(rpc::ConsoleOffer(is_free ? token_ : state));
    if (!console.Flush()) HangUp(slot);
  }

  void AdmitClient(Console& console) {
    Log(model_, fmt::format("taken over by a JSON-RPC client on {}", console.name()));
    // A recording of the console has the operator's encrypted secret, which a client could send.
    if (std::exchange(was_claimed_, false)) model_.setup.key = secret::RenewOneTimeKey();
    owner_.reset();
    console.AllowFlowControl(false);
    client_.emplace(console, *rpc_);
    Changed(true);
  }

  // Takes a client's greeting or records out of `bytes`, and returns those for the keyboard.
  std::span<std::byte> HearClient(std::size_t number, std::span<std::byte> bytes) {
    Console& console = *slots_[number].console;
    rpc::ConsoleInput::Sorted sorted = console.input.Sort(bytes, model_.now);
    if (sorted.greeting == token_ && AcceptsClient() && !console.keys.HoldsBytes()) {
      AdmitClient(console);
    }
    if (client_ && client_->IsOn(console) && !sorted.records.empty()) {
      client_->Receive(std::move(sorted.records));
    }
    if (!sorted.is_noise || InCharge(number)) return bytes.first(sorted.keys);
    console.keys.Discard();
    console.pasting = false;
    return {};
  }

  void HearClientWork() {
    client_->Collect();
    if (!client_->is_running()) Changed(true);
  }

  void ServeClient() {
    if (client_->TakeChange()) Changed(false);
    for (Slot& slot : slots_) {
      // The question is asked again after each call, because its answer may be another one then.
      if (client_->is_running()) slot.console->asks_takeover = false;
      if (!client_->IsOn(*slot.console)) continue;
      if (client_->Beat(model_.now)) {
        slot.console->mirror_shown.clear();
        Redraw(slot);
      }
      if (!client_->Send()) HangUp(slot);
    }
    const host::AtEnd wanted = client_->wanted_end();
    if (leave_ || wanted != host::AtEnd::kWait) leave_ = Leave{wanted, client_->exit_code()};
  }

  // The wizard scans again, because the client may have changed a disk.
  void DismissClient() {
    client_->End();
    client_result_ = client_->result();
    for (const Line& line : client_result_) Log(model_, line.text);
    for (const Line& line : client_->summary()) Log(model_, line.text);
    model_.is_tpm_spent = model_.is_tpm_spent || client_->has_used_tpm();
    model_.has_written = model_.has_written || client_->has_written();
    token_ = rpc::NewConsoleToken();
    client_.reset();
    // A recording of the console has the client's encrypted secret, which a person could paste.
    model_.setup.key = secret::RenewOneTimeKey();
    for (Slot& slot : slots_) {
      slot.console->CarryRecords(false);
      Redraw(slot);
    }
    Handle(StartOver(model_));
    model_.is_claimed = true;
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
  std::optional<rpc::Hooks> rpc_;
  bool ends_with_line_;
  Model model_;
  std::vector<Slot> slots_;
  std::optional<std::size_t> owner_;     // the console of the person who has control
  std::optional<ClientSession> client_;  // never together with an owner
  rpc::ConsoleToken token_ = rpc::NewConsoleToken();
  std::vector<Line> client_result_;  // shown when the scan after a takeover has finished
  std::vector<LogSource> sources_;
  UniqueFd signals_ = WatchWizardSignals();
  SecretBytes input_{4096};
  bool was_claimed_ = false;  // since the last client
  bool ending_ = false;
  std::optional<Leave> leave_;
};

}  // namespace

int RunWizard(const WizardOptions& options) { return Wizard(options).Run(); }

}  // namespace rescue::tui
