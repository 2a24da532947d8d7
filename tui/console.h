// One terminal line: its descriptor, what it can show, and the bytes on their way to it. Nothing
// here ever waits for the line.
#pragma once

#include <termios.h>

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/repair/rpc/shared_console.h"
#include "tui/keyboard.h"
#include "tui/line_mode.h"
#include "tui/terminal.h"

namespace rescue::tui {

struct ConsoleOptions {
  std::string path;         // empty: standard input and output
  std::string type;         // as in $TERM
  bool utf8 = false;        // known to be; a line that is asked for its size is asked for this, too
  bool ascii_only = false;  // we cannot write UTF-8, whatever the line takes
  bool colours = true;
  bool lines = false;      // line mode was asked for
  bool ours = false;       // no shell comes after us, so nothing is ever echoed there again
  bool is_shared = false;  // a JSON-RPC client may take it
};

class Console {
 public:
  explicit Console(ConsoleOptions options);
  ~Console();
  Console(const Console&) = delete;
  Console& operator=(const Console&) = delete;

  const std::string& name() const { return name_; }
  bool is_open() const { return static_cast<bool>(in_); }
  int in() const { return in_.get(); }
  int out() const { return out_.get(); }
  int columns() const { return size_.columns; }
  bool in_lines() const { return lines_; }
  // A script's answers.
  bool is_pipe() const { return lines_ && !is_terminal_; }
  // A line of limited speed: fewer pictures a second.
  bool is_serial() const { return serial_; }
  // The terminal at its other end may be attached at any time, and then shows nothing.
  bool is_detachable() const { return !options_.path.empty() && options_.type != "linux"; }
  // The machine's own screen and keyboard can neither copy nor paste.
  bool has_clipboard() const { return !is_screen_; }
  bool is_shared() const { return options_.is_shared; }
  bool is_busy() const { return sent_ < pending_.size(); }

  // Opens the line, or opens it again after a hangup. False when it is not there.
  bool Open();
  // The line is gone; what was on its way is forgotten.
  void HangUp();
  // Gives the terminal back as it was.
  // The last words stand below what was shown last.
  void Restore(std::string_view last_words = {});

  // Asks the line for its size, and takes it when the line's driver knows. True when it changed.
  bool CheckSize();
  // The answer of a terminal to "where is the cursor?". True when the picture has to change.
  bool HearCursor(int row, int column);
  void AskSize();

  // Leaves the full screen for line mode, or comes back.
  void SetLines(bool lines);
  // Returns to the full screen if the terminal can show it, and otherwise says why it cannot.
  void TryScreen();
  bool is_too_small() const { return lines_by_size_; }
  // Terminals that are too small, and types that nobody knows, get line mode.
  bool CanShowScreen() const;
  // After a change of size: back to the screen when only its size was in the way.
  void FitFace();
  // While it carries a client's records, the console is in line mode.
  void CarryRecords(bool carries);
  // Lets Ctrl-S stop the output in line mode. A shared console allows that only once a person has
  // control, because noise would otherwise silence it for clients.
  void AllowFlowControl(bool allows);

  // `in_charge`: the model hears how much of the text is in sight.
  void ShowView(const View& view, Model* in_charge, bool everything);
  // Prints what a read-only console shows in line mode, unless that was printed last.
  void PrintMirror(const View& view);
  void Send(std::string bytes);
  // Sends what the line takes now. False when the line is gone.
  bool Flush();

  // What has been typed: in secret memory, because it may be one. Negative: the line is gone.
  ssize_t Read(SecretBytes& buffer) const;
  // Takes a key of a read-only console. Returns true for Enter followed by y.
  bool AgreesToTakeOver(Key key);

  rpc::ConsoleInput input;  // of a shared console
  KeyReader keys;
  LineMode line_mode;
  bool asks_takeover = false;
  bool pasting = false;      // on one that watches
  std::string mirror_shown;  // last mirror text in line mode

 private:
  void Raw();

  ConsoleOptions options_;
  std::string name_;
  UniqueFd in_;
  UniqueFd out_;
  bool is_terminal_ = false;
  bool is_screen_ = false;
  bool serial_ = false;
  bool lines_ = false;
  bool lines_by_size_ = false;
  bool carries_records_ = false;
  bool allows_flow_control_ = !options_.is_shared;
  char32_t said_ = 0;  // the first character of a read-only console's line
  std::optional<termios> original_;
  Size size_;
  bool size_known_ = false;
  bool has_asked_ = false;  // for the size
  std::unique_ptr<Terminal> terminal_;
  std::string pending_;
  std::size_t sent_ = 0;
};

}  // namespace rescue::tui
