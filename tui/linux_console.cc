#include "tui/linux_console.h"

#include <linux/kd.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <csignal>

#include "tui/text.h"

namespace rescue::tui {
namespace {

// The sequence is described in console_codes(4).
void SetConsolePalette(int console) {
  std::string sequences;
  for (std::size_t i = 0; i < std::size(kConsolePalette); ++i) {
    sequences += fmt::format("\x1b]P{}{}", i, kConsolePalette[i]);
  }
  [[maybe_unused]] const ssize_t written = ::write(console, sequences.data(), sequences.size());
}

// The kernel's large font is twice as wide and high as its usual one.
bool HasRoomForLargeFont(int console) {
  constexpr Size kNeeded{24, 80};
  winsize window{};
  return ::ioctl(console, TIOCGWINSZ, &window) == 0 && window.ws_row / 2 >= kNeeded.rows &&
         window.ws_col / 2 >= kNeeded.columns;
}

// Without CAP_SYS_TTY_CONFIG, a process may only set the font of its controlling terminal.
void SetLargeFont(int console) {
  const bool is_borrowed = ::tcgetsid(console) < 0 && ::ioctl(console, TIOCSCTTY, 0) == 0;
  unsigned char name[] = "TER16x32";
  console_font_op font{};
  font.op = KD_FONT_OP_SET_DEFAULT;
  font.data = name;
  (void)::ioctl(console, KDFONTOP, &font);
  if (!is_borrowed) return;
  // Giving the terminal up raises SIGHUP. Ignoring it afterwards discards it if it is blocked.
  const auto handler = std::signal(SIGHUP, SIG_IGN);
  (void)::ioctl(console, TIOCNOTTY);
  (void)std::signal(SIGHUP, SIG_IGN);
  (void)std::signal(SIGHUP, handler);
}

}  // namespace

bool IsLinuxConsole(int terminal) {
  int mode = 0;
  return ::ioctl(terminal, KDGETMODE, &mode) == 0;
}

void StyleLinuxConsole(int console) {
  SetConsolePalette(console);
  if (HasRoomForLargeFont(console)) SetLargeFont(console);
}

}  // namespace rescue::tui
