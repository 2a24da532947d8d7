#include "rescue/unlock/secret/prompt.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <csignal>
#include <cstdlib>
#include <ranges>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/unlock/secret/reminder.h"

namespace rescue::secret {
namespace {

constexpr std::string_view kPasteStarts = "\x1b[200~";
constexpr std::string_view kPasteEnds = "\x1b[201~";

constexpr std::size_t kMostTerminals = 8;
constexpr std::array kEndingSignals = {SIGHUP,  SIGINT,  SIGQUIT, SIGTERM, SIGPIPE,
                                       SIGALRM, SIGTSTP, SIGABRT, SIGSEGV};
using Clock = std::chrono::steady_clock;

void Say(int fd, std::string_view text) { (void)WriteTo(fd, AsBytes(text)); }

// ---- terminals without echo, also as seen by a signal handler ----

struct Silenced {
  UniqueFd fd;
  unsigned device = 0;
  termios before{};
  termios silent{};
};

// Plain memory, because a signal handler reads it. Terminals stay in it to the end of the process.
struct {
  std::array<Silenced, kMostTerminals> terminals;
  volatile std::sig_atomic_t count = 0;
  volatile std::sig_atomic_t brackets = 0;  // are wanted
  pid_t process = 0;
  std::array<struct sigaction, kEndingSignals.size()> handlers;
} g_silent;

std::span<Silenced> AllSilenced() {
  return std::span(g_silent.terminals).first(static_cast<std::size_t>(g_silent.count));
}

constexpr std::chrono::milliseconds kQuiet(kQuietMilliseconds);

// When an answer ended: what follows at once is the rest of it.
std::optional<Clock::time_point> g_answered;

// Only who is in front may change a terminal; on one of a machine's own nobody else is.
bool IsInFront(int terminal) {
  const pid_t front = ::tcgetpgrp(terminal);
  return front < 0 || front == ::getpgrp();
}

void RestoreAll() {
  for (const Silenced& one : std::views::reverse(AllSilenced())) {
    termios now{};
    // A pager, or a shell that took over, has settings of its own by now.
    if (!IsInFront(one.fd.get()) || ::tcgetattr(one.fd.get(), &now) != 0 ||
        now.c_lflag != one.silent.c_lflag) {
      continue;
    }
    if (g_silent.brackets != 0) Say(one.fd.get(), kNoMoreBrackets);
    (void)::tcsetattr(one.fd.get(), TCSANOW, &one.before);
  }
}

void SilenceAll() {
  for (const Silenced& one : AllSilenced()) {
    if (!IsInFront(one.fd.get())) continue;
    (void)::tcsetattr(one.fd.get(), TCSANOW, &one.silent);
    if (g_silent.brackets != 0) Say(one.fd.get(), kAskForBrackets);
  }
}

// By whole lines, or by each character; then Ctrl-C may be one, too.
void ReadLines(bool whole, bool signals = true) {
  for (Silenced& one : AllSilenced()) {
    termios& silent = one.silent;
    silent.c_lflag = whole ? silent.c_lflag | ICANON : silent.c_lflag & ~tcflag_t{ICANON};
    silent.c_lflag = signals ? silent.c_lflag | ISIG : silent.c_lflag & ~tcflag_t{ISIG};
  }
  SilenceAll();
}

// Only calls that a handler may make (signal-safety(7)).
void OnSignal(int signal) {
  const int saved = errno;
  RestoreAll();
  if (signal == SIGTSTP) {
    (void)::raise(SIGSTOP);
    SilenceAll();
  } else {
    for (std::size_t i = 0; i < kEndingSignals.size(); ++i) {
      if (kEndingSignals[i] == signal) (void)::sigaction(signal, &g_silent.handlers[i], nullptr);
    }
    (void)::raise(signal);  // arrives when this handler returns
  }
  errno = saved;
}

// What was typed before somebody asks is no answer, and the rest of one is no command line: nothing
// is left when the terminals have been quiet for a moment.
void Forget() {
  // A line that has not ended is heard of only by its characters.
  ReadLines(false);
  std::vector<int> terminals;
  for (const Silenced& one : AllSilenced()) {
    if (IsInFront(one.fd.get())) terminals.push_back(one.fd.get());
  }
  const auto quiet = std::chrono::duration_cast<std::chrono::milliseconds>(
      Clock::now() - g_answered.value_or(Clock::time_point()));
  ForgetInput(terminals, std::max(kQuiet - quiet, std::chrono::milliseconds(0)));
  ReadLines(true);
}

void AtExit() {
  // A forked process has no say.
  if (g_silent.process == ::getpid()) GiveTerminalsBack();
}

void CatchSignals() {
  g_silent.process = ::getpid();
  (void)std::atexit(AtExit);
  struct sigaction action{};
  action.sa_handler = OnSignal;
  (void)::sigemptyset(&action.sa_mask);
  for (std::size_t i = 0; i < kEndingSignals.size(); ++i) {
    (void)::sigaction(kEndingSignals[i], nullptr, &g_silent.handlers[i]);
    // What the caller ignores stays ignored.
    if (g_silent.handlers[i].sa_handler == SIG_IGN) continue;
    (void)::sigaction(kEndingSignals[i], &action, nullptr);
  }
}

// Its descriptor; nothing when it cannot be opened. Echo is off from now on.
std::optional<int> Silence(const std::string& device) {
  UniqueFd fd(::open(device.c_str(), O_RDWR | O_NOCTTY | O_CLOEXEC));
  termios settings{};
  unsigned number = 0;  // the same for every name of a terminal, /dev/tty too
  // A serial line that the machine does not have opens, but has no settings.
  if (!fd || ::tcgetattr(fd.get(), &settings) != 0) return {};
  (void)::ioctl(fd.get(), TIOCGDEV, &number);
  for (const Silenced& known : AllSilenced()) {
    if (known.device == number) return known.fd.get();
  }
  if (g_silent.count == kMostTerminals || !IsInFront(fd.get())) return {};
  if (g_silent.count == 0) CatchSignals();
  Silenced& one = g_silent.terminals[static_cast<std::size_t>(g_silent.count)];
  one = {std::move(fd), number, settings, settings};
  one.silent.c_lflag &= ~kAnyEcho;
  one.silent.c_lflag |= ICANON | ISIG;
  one.silent.c_iflag |= ICRNL;
  one.silent.c_cc[VMIN] = 1;
  one.silent.c_cc[VTIME] = 0;
  (void)::tcsetattr(one.fd.get(), TCSANOW, &one.silent);
  g_silent.count = g_silent.count + 1;
  return one.fd.get();
}

// Somebody is asked while it lives.
class Question {
 public:
  explicit Question(bool brackets) {
    Forget();
    g_silent.brackets = brackets ? 1 : 0;
    SilenceAll();
  }
  Question(const Question&) = delete;
  Question& operator=(const Question&) = delete;
  ~Question() {
    for (const Silenced& one : AllSilenced()) {
      if (g_silent.brackets != 0) Say(one.fd.get(), kNoMoreBrackets);
    }
    g_silent.brackets = 0;
    g_answered = Clock::now();
  }
};

// ---- one terminal's answer ----

class Answer {
 public:
  explicit Answer(AnswerForm form) : form_(form) {}

  enum class State { kMore, kMoreArmor, kMaybeComplete, kComplete, kTooLong };

  // Reads what the terminal has, which is at most one line.
  State Read(int fd) {
    const std::size_t before = text_.size();
    const ssize_t got = text_.Read(fd);
    if (got < 0 && (errno == EINTR || errno == EAGAIN)) return State::kMore;
    // Ctrl-D at the start of a line, or a terminal that went away.
    if (got <= 0) return State::kComplete;
    DropBrackets(before - std::min(before, kPasteEnds.size()));
    return Judge();
  }

  SecretBytes Take() {
    text_.Shorten(text_.text().find_last_not_of("\r\n") + 1);
    return text_.Take();
  }

  bool is_encrypted() const {
    return form_ != AnswerForm::kLine && IsEncrypted(AsBytes(text_.text()));
  }

 private:
  // Removes paste brackets that start at or after `from`, and remembers the last one.
  void DropBrackets(std::size_t from) {
    while (true) {
      const std::size_t starts = text_.text().find(kPasteStarts, from);
      const std::size_t ends = text_.text().find(kPasteEnds, from);
      const std::size_t at = std::min(starts, ends);
      if (at == std::string_view::npos) return;
      pasting_ = at == starts;
      text_.Remove(at, kPasteStarts.size());
      from = at;
    }
  }

  State Judge() const {
    const std::string_view text = text_.text();
    // Without a line break at its end it was ended by Ctrl-D.
    const bool line_ended = text.ends_with('\n');
    if (text.size() > (is_encrypted() ? kMaxAgeInput : kMaxAnswer)) return State::kTooLong;
    if (form_ == AnswerForm::kLine)
      return pasting_ && !line_ended ? State::kMore : State::kComplete;
    if (pasting_) return State::kMore;
    if (!line_ended) return State::kComplete;
    if (AwaitsMoreArmor(text)) return State::kMoreArmor;
    const bool lacks_brace = Trimmed(text).starts_with('{') && !text.contains('}');
    return form_ == AnswerForm::kSecretText && lacks_brace ? State::kMore : State::kMaybeComplete;
  }

  AnswerForm form_;
  TypedText text_;
  bool pasting_ = false;
};

std::vector<int> SilenceThese(const std::vector<std::string>& devices) {
  std::vector<int> terminals;
  for (const auto& device : devices) {
    if (const auto fd = Silence(device)) terminals.push_back(*fd);
  }
  return terminals;
}

std::unexpected<Error> NoAnswer(std::string_view why, std::string_view code = "no-secret") {
  return Fail(
      ErrorKind::kCannotUnlock, code,
      fmt::format("cannot read the secret from the terminal: {}", why),
      Offer(
          "run the command again and type or paste the secret[, or pass a file with <--secret>]"));
}

std::vector<pollfd> InputsOf(const std::vector<int>& terminals) {
  std::vector<pollfd> inputs;
  inputs.reserve(terminals.size());
  for (const int fd : terminals) inputs.push_back({fd, POLLIN, 0});
  return inputs;
}

// Waits for one of the terminals; the index of the first that has something, or nothing in time.
std::optional<std::size_t> WaitForInput(const std::vector<int>& terminals, int timeout) {
  std::vector<pollfd> events = InputsOf(terminals);
  while (true) {
    // A signal that waits for a disk to be closed does not interrupt: it is asked for.
    const int ready =
        ::poll(events.data(), events.size(), timeout < 0 ? kQuietMilliseconds : timeout);
    if (ready < 0 && errno == EINTR) continue;
    if (ready == 0 && timeout < 0 && !SignalsWait::AskToEnd()) continue;
    if (ready <= 0) return std::nullopt;
    for (std::size_t i = 0; i < events.size(); ++i) {
      if (events[i].revents != 0) return i;
    }
  }
}

// Returns when a terminal has input, or when a signal ends the prompt.
void RepeatUntilInput(const std::vector<int>& terminals, std::string_view question) {
  const std::string text = fmt::format("{}\r\n{}", kAskForBrackets, question);
  Reminder reminder;
  while (!WaitForInput(terminals, kQuietMilliseconds) && !SignalsWait::AskToEnd()) {
    if (!reminder.IsDue()) continue;
    for (const int fd : terminals) Remind(fd, text);
  }
}

// The answers on all terminals, until one of them is complete.
class Answers {
 public:
  Answers(const std::vector<int>& terminals, AnswerForm form) : terminals_(terminals) {
    answers_.reserve(terminals.size());
    for (std::size_t i = 0; i < terminals.size(); ++i) answers_.emplace_back(form);
  }

  // The answer is empty for Enter alone.
  Result<SecretBytes> Await() {
    while (state_ != State::kComplete && state_ != State::kTooLong) {
      if (const auto at = WaitForInput(terminals_, Patience())) {
        last_ = *at;
        state_ = answers_[last_].Read(terminals_[last_]);
      } else if (state_ == State::kMaybeComplete) {
        return answers_[last_].Take();
      } else if (state_ == State::kMoreArmor) {
        NoteMissingEnd();
      } else {
        return NoAnswer("the prompt was interrupted");
      }
    }
    Answer& answer = answers_[last_];
    if (state_ == State::kTooLong) {
      if (answer.is_encrypted()) return Fail(AgeError(AgeFault::kTooLong));
      return NoAnswer(fmt::format("the input is longer than {} bytes", kMaxAnswer), "bad-secret");
    }
    SecretBytes text = answer.Take();
    if (text.empty()) return NoAnswer("nothing was entered");
    return text;
  }

 private:
  using State = Answer::State;

  int Patience() const {
    constexpr int kArmorMilliseconds = 1500;
    if (state_ == State::kMoreArmor && !has_noted_) return kArmorMilliseconds;
    return state_ == State::kMaybeComplete ? kQuietMilliseconds : -1;
  }

  // The rest may still come, from a slow console or from someone who types it.
  void NoteMissingEnd() {
    if (!std::exchange(has_noted_, true)) {
      Say(terminals_[last_],
          "\r\nThe encrypted text is cut off: its END line is missing. Paste the rest, or all of "
          "it\r\nagain, or press Enter to start over: ");
    }
    state_ = State::kMore;
  }

  const std::vector<int>& terminals_;
  std::vector<Answer> answers_;
  std::size_t last_ = 0;  // the terminal that was read last, and the state of its answer
  State state_ = State::kMore;
  bool has_noted_ = false;
};

// Reads one key press, or one paste up to its first line break. Returns no text at the end of the
// input. A paste on a serial line arrives in pieces, so this waits briefly for more.
TypedText ReadKeyOrPaste(int terminal) {
  constexpr int kAfterKeyMilliseconds = 20;
  TypedText input(kMaxAnswer);
  int timeout = -1;
  while (WaitForInput({terminal}, timeout) && input.Read(terminal) > 0 &&
         !input.text().contains('\n')) {
    timeout = input.size() > kLongestCharacter ? kQuietMilliseconds : kAfterKeyMilliseconds;
  }
  return input;
}

}  // namespace

std::span<std::byte> TypedText::Room() {
  if (memory_.empty()) memory_ = SecretBytes(longest_);
  return memory_.Reveal().subspan(size_);
}

void TypedText::Add(std::string_view text) {
  const auto room = Room();
  const auto taken = AsBytes(text).first(std::min(text.size(), room.size()));
  std::ranges::copy(taken, room.begin());
  size_ += taken.size();
}

void TypedText::Add(char32_t character) {
  std::array<std::byte, kLongestCharacter> bytes{};
  Add(AsText(ByteView(bytes).first(EncodeUtf8(character, bytes))));
  Wipe(bytes);
}

ssize_t TypedText::Read(int fd) {
  const auto room = Room();
  const ssize_t got = ::read(fd, room.data(), room.size());
  if (got > 0) size_ += static_cast<std::size_t>(got);
  return got;
}

void TypedText::Remove(std::size_t at, std::size_t count) {
  const auto from = memory_.Reveal().first(size_).subspan(at);
  std::ranges::copy(from.subspan(count), from.begin());
  Wipe(from.last(count));
  size_ -= count;
}

void TypedText::RemoveLastCharacter() {
  if (empty()) return;
  std::size_t left = size_ - 1;
  while (left > 0 && ContinuesCharacter(text()[left])) --left;
  Shorten(left);
}

SecretBytes TypedText::Take() {
  memory_.Shrink(std::exchange(size_, 0));
  return std::move(memory_);
}

void ForgetInput(const std::vector<int>& terminals, std::chrono::milliseconds first_wait) {
  std::vector<pollfd> inputs = InputsOf(terminals);
  // A line that is never quiet does not keep us.
  const auto end = Clock::now() + std::chrono::seconds(10);
  auto wait = first_wait;
  while (Clock::now() < end) {
    const int ready = ::poll(inputs.data(), inputs.size(), static_cast<int>(wait.count()));
    for (const int fd : terminals) (void)::tcflush(fd, TCIFLUSH);
    const auto has_more = [](const pollfd& one) { return one.revents == POLLIN; };
    if (ready <= 0 || std::ranges::none_of(inputs, has_more)) return;
    wait = kQuiet;
  }
}

Result<SecretBytes> AskOnTerminals(const std::vector<std::string>& devices,
                                   std::string_view question, AnswerForm form,
                                   WhenEmpty when_empty) {
  const Activity prompt(Activity::kPrompt);
  const auto terminals = SilenceThese(devices);
  if (terminals.empty()) return NoAnswer("no terminal is available", "no-terminal");
  const Question asking(/*brackets=*/true);
  SecretBytes text;
  do {
    for (const int fd : terminals) Say(fd, question);
    if (when_empty == WhenEmpty::kAskAgain) RepeatUntilInput(terminals, question);
    ASSIGN_OR_RETURN(text, Answers(terminals, form).Await());
  } while (text.empty() && when_empty == WhenEmpty::kAskAgain);
  for (const int fd : terminals)
    Say(fd, fmt::format("\r\n({} read)\r\n", Plural(text.size(), "# character", "# characters")));
  if (text.empty()) return NoAnswer("nothing was entered");
  return text;
}

void AskKeyByKey(std::string_view question, const KeyHandler& handle) {
  const Activity prompt(Activity::kPrompt);
  const auto terminals = SilenceThese({"/proc/self/fd/0"});
  if (terminals.empty()) return;
  const int terminal = terminals.front();
  const Question asking(/*brackets=*/false);
  ReadLines(/*whole=*/false, /*signals=*/false);  // who stops here is told that nothing was written
  Say(terminal, question);
  for (bool wants_more = true; wants_more;) {
    const TypedText input = ReadKeyOrPaste(terminal);
    if (input.empty()) break;
    std::string echo;
    wants_more = handle(input.text(), echo);
    Say(terminal, echo);
  }
  ReadLines(true);
  Say(terminal, "\r\n");
}

void SilenceTerminal(const std::string& device) { (void)Silence(device); }

void GiveTerminalsBack() {
  if (g_answered) Forget();
  RestoreAll();
  while (g_silent.count > 0) {
    g_silent.count = g_silent.count - 1;
    g_silent.terminals[static_cast<std::size_t>(g_silent.count)].fd = UniqueFd();
  }
}

}  // namespace rescue::secret
