#include "tui/console.h"

#include <fcntl.h>
#include <sys/ioctl.h>

#include "rescue/common/base/rescue_image.h"
#include "rescue/unlock/secret/prompt.h"
#include "tui/linux_console.h"
#include "tui/view.h"

namespace rescue::tui {
namespace {

// In front of every screen.
const std::string& Product() {
  static const std::string product = [] {
    const std::string mark = host::ImageMark();
    return "etcd-rescue " RESCUE_VERSION + (mark.empty() ? "" : "  " + mark);
  }();
  return product;
}
// Cursor to the far corner, and where is it? The line drawing character before tells whether the
// terminal takes UTF-8: it is one column wide then, and three otherwise.
constexpr std::string_view kAsk = "\r\xe2\x94\x80\x1b[6n\r\x1b[K\x1b[999;999H\x1b[6n\r";

// As people call it: "ttyS0", "pts/3"; of a name outside /dev the last part.
std::string NameOf(const std::string& path) {
  constexpr std::string_view kDevices = "/dev/";
  if (path.empty()) return "this terminal";
  if (path.starts_with(kDevices)) return path.substr(kDevices.size());
  return LastName(path);
}

bool StartsWithOneOf(std::string_view name, std::initializer_list<std::string_view> starts) {
  return std::ranges::any_of(starts, [&](auto start) { return name.starts_with(start); });
}

// Bracketed paste is xterm's; older terminals might show the sequence.
bool KnowsPaste(const std::string& type) {
  return StartsWithOneOf(type, {"xterm", "screen", "tmux", "rxvt", "alacritty", "foot"});
}

// In bits a second.
unsigned SpeedOf(const termios& mode) {
  constexpr std::pair<speed_t, unsigned> kSpeeds[] = {
      {B1200, 1200},   {B2400, 2400},   {B4800, 4800},   {B9600, 9600},
      {B19200, 19200}, {B38400, 38400}, {B57600, 57600}, {B115200, 115200}};
  for (const auto& [speed, bits] : kSpeeds) {
    if (speed == ::cfgetospeed(&mode)) return bits;
  }
  return 0;
}

}  // namespace

Console::Console(ConsoleOptions options) : options_(std::move(options)) {
  name_ = NameOf(options_.path);
  serial_ = StartsWithOneOf(name_, {"ttyS", "ttyAMA", "hvc", "ttyUSB", "xvc"});
}

Console::~Console() { Restore(); }

bool Console::Open() {
  if (options_.path.empty()) {
    in_ = UniqueFd(::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 3));
    out_ = UniqueFd(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3));
  } else {
    in_ = UniqueFd(::open(options_.path.c_str(), O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC));
    if (!in_) return false;
    out_ = UniqueFd(::fcntl(in_.get(), F_DUPFD_CLOEXEC, 3));
  }
  if (!in_ || !out_) return false;
  is_terminal_ = ::isatty(in_.get()) == 1 && ::isatty(out_.get()) == 1;
  // A pipe or file belongs to others, too: its flags stay, and Flush() may wait for it.
  if (is_terminal_) {
    (void)::fcntl(in_.get(), F_SETFL, ::fcntl(in_.get(), F_GETFL) | O_NONBLOCK);
    (void)::fcntl(out_.get(), F_SETFL, ::fcntl(out_.get(), F_GETFL) | O_NONBLOCK);
    termios now{};
    if (::tcgetattr(in_.get(), &now) == 0 && !original_) original_ = now;
    keys.SetSpeed(original_ ? SpeedOf(*original_) : 0);
    if (KnowsPaste(options_.type)) Send(std::string(secret::kAskForBrackets));
  } else {
    keys.ReadPipe();
  }
  is_screen_ = IsLinuxConsole(out_.get());
  if (options_.ours && is_screen_) StyleLinuxConsole(out_.get());
  size_known_ = false;
  size_ = Size{};
  (void)CheckSize();
  const bool screen = is_terminal_ && CanMoveCursor(options_.type);
  lines_ = options_.lines || !screen || carries_records_;
  Raw();
  AskSize();
  lines_by_size_ = !lines_ && !CanShowScreen();
  if (lines_by_size_) {
    lines_ = true;
    Raw();
  }
  return true;
}

void Console::HangUp() {
  terminal_.reset();
  in_ = UniqueFd();
  out_ = UniqueFd();
  pending_.clear();
  sent_ = 0;
  has_asked_ = false;
  input = rpc::ConsoleInput();
  keys = KeyReader();
  asks_takeover = false;
  mirror_shown.clear();
  line_mode = LineMode();
}

void Console::Restore(std::string_view last_words) {
  if (!is_open()) return;
  if (is_terminal_ && KnowsPaste(options_.type)) Send(std::string(secret::kNoMoreBrackets));
  if (terminal_) {
    Send(terminal_->Close());
    terminal_.reset();
    if (!last_words.empty()) Send("\r\x1b[K");  // instead of the keys
  }
  if (!last_words.empty()) Send(fmt::format("{}\r\n", last_words));
  // What is left goes out if the line takes it; a dead line must not keep us.
  (void)Flush();
  if (is_terminal_) {
    secret::ForgetInput({in_.get()}, std::chrono::milliseconds(100));
    if (original_ && options_.ours) original_->c_lflag &= ~secret::kAnyEcho;
    if (original_) (void)::tcsetattr(in_.get(), TCSAFLUSH, &*original_);
    // The descriptor may be shared with whoever started us.
    (void)::fcntl(in_.get(), F_SETFL, ::fcntl(in_.get(), F_GETFL) & ~O_NONBLOCK);
    (void)::fcntl(out_.get(), F_SETFL, ::fcntl(out_.get(), F_GETFL) & ~O_NONBLOCK);
  }
}

void Console::Raw() {
  if (!is_terminal_ || !original_) return;
  termios mode = *original_;
  mode.c_cflag |= CREAD;
  // Enter may come as CR LF: only as it came can it be told from two.
  mode.c_iflag &= ~static_cast<tcflag_t>(ISTRIP | INLCR | IGNCR | ICRNL | PARMRK | IGNBRK | BRKINT);
  mode.c_lflag &= ~(secret::kAnyEcho | static_cast<tcflag_t>(ICANON | ISIG | IEXTEN));
  mode.c_cc[VMIN] = 1;
  mode.c_cc[VTIME] = 0;
  mode.c_iflag &= ~static_cast<tcflag_t>(IXON);
  if (lines_) {
    if (allows_flow_control_) mode.c_iflag |= IXON;
    mode.c_oflag |= OPOST | ONLCR;
  } else {
    mode.c_oflag &= ~static_cast<tcflag_t>(OPOST);
  }
  (void)::tcsetattr(in_.get(), TCSANOW, &mode);
}

bool Console::CheckSize() {
  winsize window{};
  if (::ioctl(out_.get(), TIOCGWINSZ, &window) != 0 || window.ws_row == 0 || window.ws_col == 0) {
    return false;
  }
  size_known_ = true;
  const Size size{window.ws_row, window.ws_col};
  if (size == size_) return false;
  size_ = size;
  return true;
}

void Console::AskSize() {
  if (lines_ || size_known_) return;
  has_asked_ = true;
  Send(std::string(kAsk));
}

bool Console::HearCursor(int row, int column) {
  if (!has_asked_) return false;
  // Questions may go unanswered, so the two answers are told apart by their columns.
  constexpr int kAfterThreeBytes = 4;
  if (column <= kAfterThreeBytes) return std::exchange(options_.utf8, column == 2) != (column == 2);
  constexpr int kLargest = 500;
  if (row < 2 || row > kLargest || column > kLargest) return false;
  const Size size{row, column};
  return std::exchange(size_, size) != size;
}

bool Console::CanShowScreen() const {
  return size_.rows >= kSmallest.rows && size_.columns >= kSmallest.columns;
}

void Console::FitFace() {
  if (lines_by_size_ && CanShowScreen()) SetLines(false);
}

void Console::CarryRecords(bool carries) {
  if (std::exchange(carries_records_, carries) == carries) return;
  SetLines(carries || options_.lines);
  lines_by_size_ = false;
  line_mode = LineMode();
  AskSize();
}

void Console::AllowFlowControl(bool allows) {
  if (std::exchange(allows_flow_control_, allows) != allows) Raw();
}

void Console::TryScreen() {
  SetLines(false);
  if (lines_) return Send("This terminal cannot show the full screen.\n");
  (void)CheckSize();
  AskSize();
}

void Console::SetLines(bool lines) {
  if (lines == lines_) return;
  if (!lines && (!is_terminal_ || !CanMoveCursor(options_.type))) return;
  if (lines && terminal_) {
    Send(terminal_->Close() + "\r\n");
    terminal_.reset();
  }
  lines_ = lines;
  lines_by_size_ = false;
  line_mode = LineMode();
  mirror_shown.clear();
  (void)Flush();
  Raw();
}

void Console::ShowView(const View& view, Model* in_charge, bool everything) {
  if (!CanShowScreen() && !lines_) {
    SetLines(true);
    lines_by_size_ = true;
    Send(fmt::format("The full screen needs {}x{}. Enlarge the terminal, then press Ctrl-L.\n",
                     kSmallest.columns, kSmallest.rows));
    return;
  }
  if (!terminal_) {
    terminal_ = Terminal::Open(options_.type, size_, options_.colours);
    if (!terminal_) return SetLines(true);
    everything = true;
  }
  Frame frame = Draw(view, size_, Product());
  if (!options_.utf8 || options_.ascii_only) frame.cells.MakeAscii();
  if (in_charge != nullptr) {
    in_charge->page = frame.page;
    in_charge->body_rows = frame.body_rows;
  }
  Send(terminal_->Show(frame.cells, everything));
}

void Console::PrintMirror(const View& view) {
  const std::string text =
      line_mode.Format(view.body) + line_mode.Format(view.notice) + view.question + " ";
  if (text == mirror_shown) return;
  mirror_shown = text;
  Send("\n" + text);
}

bool Console::AgreesToTakeOver(Key key) {
  // What is pasted takes nothing over.
  if (key.kind == Key::Kind::kPasteBegin || key.kind == Key::Kind::kPasteEnd) {
    pasting = key.kind == Key::Kind::kPasteBegin;
    said_ = 0;
    return false;
  }
  if (pasting) return false;
  if (key.kind == Key::Kind::kEnter) mirror_shown.clear();
  // In line mode an answer ends with its line, unless only the records keep the console there.
  if (lines_ && (!carries_records_ || options_.lines)) {
    if (key.kind == Key::Kind::kCharacter && said_ == 0) said_ = key.character;
    if (key.kind != Key::Kind::kEnter) return false;
    if (said_ != 0) key = Key{Key::Kind::kCharacter, std::exchange(said_, 0)};
  }
  const bool agrees = asks_takeover && key == Key{Key::Kind::kCharacter, U'y'};
  asks_takeover = key.kind == Key::Kind::kEnter;
  return agrees;
}

void Console::Send(std::string bytes) {
  if (sent_ == pending_.size()) {
    pending_ = std::move(bytes);
    sent_ = 0;
  } else {
    pending_ += bytes;
  }
}

bool Console::Flush() {
  while (is_busy()) {
    const ssize_t put = ::write(out_.get(), pending_.data() + sent_, pending_.size() - sent_);
    if (put < 0 && errno == EINTR) continue;
    if (put < 0 && errno == EAGAIN) return true;
    if (put <= 0) return false;
    sent_ += static_cast<std::size_t>(put);
  }
  return true;
}

ssize_t Console::Read(SecretBytes& buffer) const {
  const ssize_t got = ::read(in_.get(), buffer.Reveal().data(), buffer.size());
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return 0;
  return got <= 0 ? -1 : got;
}

}  // namespace rescue::tui
