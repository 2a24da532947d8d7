// What is on a screen, as data: made from the model by the screens, shown by Draw on terminals and
// by line_mode.h line by line. Nothing here knows a terminal.
#pragma once

#include "rescue/common/base/base.h"
#include "tui/text.h"

namespace rescue::tui {

// Everything that a key can do beside moving, typing and choosing.
enum class Action {
  kContinue,
  kBack,
  kHelp,
  kLog,
  kDetails,
  kShowInput,  // of a secret
  kLines,      // switches between the full screen and line mode
  kMenu,
};

// A command that works now. An action has the same keys on every screen.
struct Command {
  Action action = Action::kContinue;
  std::string label;
};
// On the full screen letters are always text, so commands have function keys. 0 if there is none.
int FunctionKeyOf(Action action);
// In line mode a command is a slash and a letter. 0 if there is none.
char LetterOf(Action action);

struct Choice {
  std::string label;
  std::vector<Line> details = {};
  bool selectable = true;
  std::optional<bool> marked = {};  // a box that Space sets and clears; nothing: no box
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
  std::string value = {};               // for kSecret, empty unless the operator asks to see it
  bool hidden = false;                  // the value was pasted, and might be a secret
  bool on = false;                      // of kToggle
  std::string note = {};                // what it is for
  std::string error = {};               // what is wrong with the value
  std::vector<std::string> words = {};  // of kConfirm: any of them
  bool is_name = false;                 // it asks for the name of a member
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
  // These two stay in sight above the fields and choices, wherever the body is scrolled to.
  std::vector<Line> notice;
  std::string question;
  // Fields come before choices; `focus` counts through both, -1: nothing can have it.
  std::vector<Field> fields;
  std::vector<Choice> choices;
  int focus = -1;
  std::vector<Command> commands;
  // What is typed or pasted is a secret, whatever has the focus.
  bool takes_secret = false;
  bool can_be_copied = true;  // a long command then has to be shown without borders

  int items() const { return static_cast<int>(fields.size() + choices.size()); }
  bool has_boxes() const { return !choices.empty() && choices.front().marked; }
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
