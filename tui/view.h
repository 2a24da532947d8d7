// What is on a screen, as data: made from the model by the screens, shown by Draw on terminals and
// by line_mode.h line by line. Nothing here knows a terminal.
#pragma once

#include "rescue/base/base.h"
#include "tui/text.h"

namespace rescue::tui {

// Everything that a key can do beside moving, typing and choosing.
enum class Action {
  kContinue,
  kBack,
  kHelp,
  kLog,
  kDetails,
  kRescan,
  kUndo,
  kSave,
  kLines,  // leave the full screen for line mode
  kPowerOff,
  kReboot,
  kQuit,
  kYes,
  kNo,
};

// A command that works now. Letters are free while no text field has the focus.
struct Command {
  Action action = Action::kContinue;
  char letter = 0;       // 0: none
  int function_key = 0;  // 0: none
  std::string label;     // empty: it works, but is not worth a place in the footer
};

struct Choice {
  std::string label;
  std::vector<Line> details = {};
  bool selectable = true;
  std::optional<bool> marked = {};  // a box that Space sets and clears; nothing: no box
  bool takes_secret = false;        // drawn as the field that it is
};

struct Field {
  enum class Kind {
    kText,
    kToggle,   // yes or no
    kSecret,   // typed without any echo
    kConfirm,  // a word to be typed exactly
  };
  std::string label;
  Kind kind = Kind::kText;
  std::string value = {};               // always empty for kSecret
  bool hidden = false;                  // the value was pasted, and might be a secret
  bool on = false;                      // of kToggle
  std::string note = {};                // what it is for
  std::string error = {};               // what is wrong with the value
  std::vector<std::string> words = {};  // of kConfirm: any of them
};

struct Gauge {
  std::uint64_t done = 0;
  std::uint64_t total = 0;  // 0: not known
  std::string text;
};

struct View {
  std::string title;
  int step = 0;  // 0: no step of the way
  int steps = 0;
  std::vector<Line> body;
  int scroll = 0;       // first row of the wrapped body that is shown
  bool at_end = false;  // show the body's end instead (a log)
  std::optional<Gauge> gauge;
  std::vector<Line> notice;  // what just happened; above fields and choices
  // Fields come before choices; `focus` counts through both, -1: nothing can have it.
  std::vector<Field> fields;
  std::vector<Choice> choices;
  bool multiple = false;  // several choices can be marked
  int focus = -1;
  std::vector<Command> commands;
  bool boxed = false;  // in a frame of its own, over whatever was there
  // What is typed or pasted is a secret, whatever has the focus.
  bool takes_secret = false;
  // For line mode: what the answer is for.
  std::string question;

  int items() const { return static_cast<int>(fields.size() + choices.size()); }
  // What has the focus; nothing when it is of the other kind.
  const Field* focused_field() const {
    const bool is_field = focus >= 0 && focus < static_cast<int>(fields.size());
    return is_field ? &fields[static_cast<std::size_t>(focus)] : nullptr;
  }

  std::optional<std::size_t> focused_choice() const {
    const int choice = focus - static_cast<int>(fields.size());
    return choice >= 0 ? std::optional(static_cast<std::size_t>(choice)) : std::nullopt;
  }

  bool CanHaveFocus(int item) const {
    const auto choice = static_cast<std::size_t>(item) - fields.size();
    return item >= 0 && item < items() &&
           (item < static_cast<int>(fields.size()) || choices[choice].selectable);
  }

  // Letters are text, not keys.
  bool TypesText() const {
    return takes_secret ||
           (focused_field() != nullptr && focused_field()->kind != Field::Kind::kToggle);
  }
};

// From a view to cells, for any size that is large enough for a screen.

// Below this a terminal gets line mode.
inline constexpr Size kSmallest{20, 60};

struct Frame {
  Cells cells;
  int page = 0;       // rows of the body that are shown at once
  int body_rows = 0;  // rows that it has, wrapped
  int first_row = 0;  // the first one shown
};

// `product` is the left part of the header ("etcd-rescue 0.1.0").
Frame Draw(const View& view, Size size, std::string_view product);

}  // namespace rescue::tui
