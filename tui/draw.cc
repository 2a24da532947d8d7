// Draws a view as a box in the middle of the screen, between a header and a line of keys.
#include "tui/screens.h"
#include "tui/view.h"

namespace rescue::tui {
namespace {

constexpr int kWidestBox = 96;  // longer lines are hard to read
constexpr int kFieldColumn = 24;

enum class RowKind { kText, kAboveCommands, kCommand, kBetweenCommands, kBelowCommands };

// A row of wrapped text, in up to two styles.
struct Row {
  std::u32string label = {};
  Style label_style = Style::kLabel;
  std::u32string text = {};
  Style style = Style::kPlain;
  int indent = 0;   // of the text
  int item = -1;    // the choice or field that it belongs to
  int cursor = -1;  // column in the text, when the cursor stands here
  RowKind kind = RowKind::kText;
};

std::u32string Repeated(char32_t glyph, int count) {
  return std::u32string(static_cast<std::size_t>(std::max(count, 0)), glyph);
}

int WidthOf(std::u32string_view text) { return static_cast<int>(text.size()); }

void AddLine(const Line& line, int width, int indent, std::vector<Row>& rows) {
  const int text_indent = indent + line.column;
  std::u32string label = ToCells(line.label);
  const Style label_style = line.style == Style::kPlain ? Style::kLabel : line.style;
  for (auto& text : Wrap(ToCells(line.text), static_cast<std::size_t>(width - text_indent))) {
    rows.push_back(
        {std::exchange(label, {}), label_style, std::move(text), line.style, text_indent});
  }
}

// A selection of several rows would include the box's borders. So a long command that can be copied
// gets whole rows of the screen, which has `copy_width` columns.
void AddCommand(const Line& line, int width, std::optional<int> copy_width,
                std::vector<Row>& rows) {
  const std::u32string text = CommandToCells(line.text);
  if (WidthOf(text) <= width - line.column) {
    rows.push_back({ToCells(line.label), Style::kLabel, text, line.style, line.column});
    return;
  }
  if (!line.label.empty()) rows.push_back({.label = ToCells(line.label)});
  if (WidthOf(text) <= width || !copy_width) {
    const int indent = WidthOf(text) <= width ? width - WidthOf(text) : line.column;
    for (auto& part : FoldCommand(text, static_cast<std::size_t>(width - indent))) {
      rows.push_back({.text = std::move(part), .style = line.style, .indent = indent});
    }
    return;
  }
  for (auto& part : FoldCommand(text, static_cast<std::size_t>(*copy_width), /*fills_rows=*/true)) {
    rows.push_back({.text = std::move(part), .style = line.style, .kind = RowKind::kCommand});
  }
}

// Closes the box above the first folded command, and opens it again below the last.
void SetCommandsApart(std::vector<Row>& rows) {
  const auto first = std::ranges::find(rows, RowKind::kCommand, &Row::kind) - rows.begin();
  if (first == std::ssize(rows)) return;
  const auto end = std::ranges::find(rows.rbegin(), rows.rend(), RowKind::kCommand, &Row::kind);
  for (Row& row : std::ranges::subrange(rows.begin() + first, end.base())) {
    if (row.kind == RowKind::kText) row.kind = RowKind::kBetweenCommands;
  }
  rows.insert(end.base(), {.kind = RowKind::kBelowCommands});
  rows.insert(rows.begin() + first,
              {.text = U"─ Copy from here ", .kind = RowKind::kAboveCommands});
}

void AddChoice(const Choice& choice, bool focused, int width, std::vector<Row>& rows) {
  std::u32string prefix = focused ? U"> " : U"  ";
  if (choice.marked) prefix += *choice.marked ? U"[x] " : U"[ ] ";
  const int indent = WidthOf(prefix);
  for (const auto& text : Wrap(ToCells(choice.label), static_cast<std::size_t>(width - indent))) {
    Row row{.text = std::exchange(prefix, Repeated(U' ', indent)) + text};
    row.style = focused ? Style::kFocus : choice.selectable ? Style::kPlain : Style::kDim;
    if (focused) row.text.resize(static_cast<std::size_t>(width), U' ');
    rows.push_back(std::move(row));
  }
  for (const auto& detail : choice.details) AddLine(detail, width, 6, rows);
}

// Of a long value the end is shown, where it is typed.
Row FieldRow(const Field& field, bool focused, int width) {
  Row row{.label = (focused ? U"> " : U"  ") + ToCells(field.label),
          .label_style = focused ? Style::kStrong : Style::kLabel,
          .style = focused ? Style::kFocus : Style::kField,
          .indent = kFieldColumn};
  if (field.kind == Field::Kind::kToggle) {
    row.text = field.on ? U"[x] yes" : U"[ ] no";
    if (focused) row.cursor = 1;
    return row;
  }
  constexpr int kWordRoom = 20;
  std::u32string value = ToCells(field.hidden ? HiddenText(field.value) : field.value);
  int room = width - kFieldColumn - 3;
  if (field.kind == Field::Kind::kConfirm)
    room = std::min(room, std::max(kWordRoom, WidthOf(value)));
  if (WidthOf(value) > room) value.erase(0, value.size() - static_cast<std::size_t>(room));
  if (focused) row.cursor = 1 + WidthOf(value);
  row.text = U"[" + value + Repeated(U' ', room + 1 - WidthOf(value)) + U"]";
  return row;
}

void AddField(const Field& field, bool focused, bool shows_note, int width,
              std::vector<Row>& rows) {
  Row row = FieldRow(field, focused, width);
  // A label that has no room beside the field stands above it.
  if (WidthOf(row.label) >= kFieldColumn) {
    rows.push_back({std::exchange(row.label, {}), row.label_style});
  }
  rows.push_back(std::move(row));
  if (!field.error.empty()) {
    AddLine(Text(field.error, Style::kBad), width, kFieldColumn, rows);
  } else if (shows_note && !field.note.empty()) {
    AddLine(Text(field.note, Style::kDim), width, kFieldColumn, rows);
  }
}

std::vector<Row> LayItems(const View& view, int width) {
  std::vector<Row> rows;
  int item = 0;
  const auto add = [&](const auto& lay) {
    const std::size_t begin = rows.size();
    lay(item == view.focus);
    for (std::size_t i = begin; i < rows.size(); ++i) rows[i].item = item;
    ++item;
  };
  // A form explains only the field with the focus, apart from the values.
  const bool is_form = view.fields.size() > 1;
  for (const Field& field : view.fields) {
    add([&](bool focused) { AddField(field, focused, !is_form, width, rows); });
  }
  if (is_form) {
    const Field* const focused = view.focused_field();
    const bool has_note = focused != nullptr && !focused->note.empty();
    rows.emplace_back();
    AddLine(Text(has_note ? Capitalized(focused->note) + "." : "", Style::kLabel), width, 2, rows);
  }
  bool follows_input = !view.fields.empty();
  for (const Choice& choice : view.choices) {
    if (follows_input && !choice.marked) rows.emplace_back();
    follows_input = choice.marked.has_value();
    add([&](bool focused) { AddChoice(choice, focused, width, rows); });
  }
  return rows;
}

std::vector<Row> LayGauge(const Gauge& gauge, int width) {
  std::vector<Row> rows;
  if (gauge.total > 0) {
    const auto bar = static_cast<std::size_t>(width - 7);
    const double part =
        std::min(1.0, static_cast<double>(gauge.done) / static_cast<double>(gauge.total));
    const auto full = static_cast<std::size_t>(part * static_cast<double>(bar));
    rows.push_back({.text = std::u32string(full, U'█') + std::u32string(bar - full, U'░') +
                            ToCells(fmt::format(" {:>3.0f} %", part * 100)),
                    .style = Style::kLabel});
  }
  AddLine(Text(gauge.text), width, 0, rows);
  return rows;
}

std::string KeyName(Action action) {
  if (action == Action::kContinue) return "Enter";
  if (action == Action::kBack) return "Esc";
  return action == Action::kMenu ? "Ctrl-C" : fmt::format("F{}", FunctionKeyOf(action));
}

int Count(const std::vector<Row>& rows) { return static_cast<int>(rows.size()); }

int UsualBoxWidth(Size size) {
  return size.columns > 84 ? std::min(size.columns - 8, kWidestBox) : size.columns - 4;
}

class Painter {
 public:
  Painter(const View& view, Size size, int box_width)
      : view_(view),
        size_(size),
        box_width_(box_width),
        left_((size.columns - box_width_) / 2),
        padding_(box_width_ > 84 ? 3 : 1),
        width_(box_width_ - 2 - 2 * padding_),
        room_(size.rows - (has_shadow() ? 5 : 4)),
        body_(Lay(view.body)),
        below_(LayBelow(/*is_airy=*/true)),
        gap_(!below_.empty() && !body_.empty() ? 1 : 0),
        frame_{Cells(size)} {
    // Empty rows are given up before any text is hidden.
    is_airy_ = Count(body_) + gap_ + Count(below_) <= room_;
    if (!is_airy_) below_ = LayBelow(/*is_airy=*/false);
    if (Count(body_) + Count(below_) == room_) gap_ = 0;
  }

  // Whether everything is in sight, with its empty rows.
  bool is_airy() const { return is_airy_; }
  bool has_open_rows() const {
    return compat::Contains(body_, RowKind::kCommand, &Row::kind) ||
           compat::Contains(below_, RowKind::kCommand, &Row::kind);
  }

  Frame Paint(std::string_view product) {
    PaintBackdrop(product);
    // Fields and choices come first, but some of the text always stays in sight.
    const int text = std::min(Count(body_), std::max(room_ - gap_ - Count(below_), room_ / 3));
    const int items = std::min(Count(below_), room_ - gap_ - text);
    const int margin = text + gap_ + items + 2 <= room_ ? 1 : 0;
    const int height = text + gap_ + items + 2 * margin + 2;
    const int top = (size_.rows - height) / 2;
    PaintBox(top, height);
    PaintBody(body_, top + 1 + margin, text, top + height - 1);
    PaintBelow(below_, top + 1 + margin + text + gap_, items);
    return std::move(frame_);
  }

 private:
  bool has_shadow() const { return box_width_ < size_.columns; }

  std::vector<Row> Lay(const std::vector<Line>& lines) const {
    const auto copy_width = view_.can_be_copied ? std::optional(size_.columns) : std::nullopt;
    std::vector<Row> rows;
    for (const Line& line : lines) {
      if (line.style == Style::kCommand) {
        AddCommand(line, width_, copy_width, rows);
      } else {
        AddLine(line, width_, 0, rows);
      }
    }
    while (!rows.empty() && rows.back().text.empty() && rows.back().label.empty()) rows.pop_back();
    SetCommandsApart(rows);
    return rows;
  }

  std::vector<Row> LayBelow(bool is_airy) const {
    std::vector<Row> rows;
    const auto append = [&](std::vector<Row> more) {
      if (is_airy && !rows.empty() && !more.empty()) rows.emplace_back();
      std::ranges::move(more, std::back_inserter(rows));
    };
    if (view_.gauge) append(LayGauge(*view_.gauge, width_));
    append(Lay(view_.notice));
    append(Lay({Text(view_.question, Style::kStrong)}));
    append(LayItems(view_, width_));
    return rows;
  }

  void Put(int row, int column, std::u32string_view text, Style style) {
    frame_.cells.Put(row, column, text, style);
  }

  void PaintBackdrop(std::string_view product) {
    for (int row = 0; row < size_.rows; ++row) {
      const bool is_bar = row == 0 || row == size_.rows - 1;
      Put(row, 0, Repeated(U' ', size_.columns), is_bar ? Style::kBar : Style::kBackdrop);
    }
    // The bars stay in place when the box changes its width.
    const int width = size_.columns > 84 ? UsualBoxWidth(size_) : size_.columns;
    const int left = (size_.columns - width) / 2;
    Put(0, left + 1, ToCells(product), Style::kBar);
    if (view_.step > 0) {
      const std::u32string step = ToCells(fmt::format("step {} of {}", view_.step, view_.steps));
      Put(0, left + width - 1 - WidthOf(step), step, Style::kBar);
    }
    // What does not fit is in the menu.
    std::u32string keys;
    for (const Command& command : view_.commands) {
      if (command.label.empty()) continue;
      const std::u32string key = ToCells(KeyName(command.action) + " " + command.label);
      if (WidthOf(keys + key) > width - 2) continue;
      keys += key + U"  ";
      if (view_.has_boxes() && command.action == Action::kContinue) keys += U"Space Mark  ";
    }
    Put(size_.rows - 1, left + 1, keys, Style::kBar);
  }

  void PaintBox(int top, int height) {
    for (int row = top + 1; has_shadow() && row <= top + height; ++row) {
      Put(row, left_ + 1, Repeated(U' ', box_width_), Style::kShadow);
    }
    const std::u32string rule = Repeated(U'─', box_width_ - 2);
    Put(top, left_, U"┌" + rule + U"┐", Style::kRule);
    for (int row = top + 1; row < top + height - 1; ++row) {
      Put(row, left_, U"│" + Repeated(U' ', box_width_ - 2) + U"│", Style::kRule);
    }
    Put(top + height - 1, left_, U"└" + rule + U"┘", Style::kRule);
    const std::u32string title = ToCells(" " + view_.title + " ");
    Put(top, left_ + (box_width_ - WidthOf(title)) / 2, title, Style::kStrong);
  }

  void PaintRow(const Row& row, int at) {
    const bool is_above = row.kind == RowKind::kAboveCommands;
    if (is_above || row.kind == RowKind::kBelowCommands) {
      const std::u32string rule = row.text + Repeated(U'─', box_width_ - 2 - WidthOf(row.text));
      return Put(at, left_, is_above ? U"└" + rule + U"┘" : U"┌" + rule + U"┐", Style::kRule);
    }
    if (row.kind != RowKind::kText) Put(at, 0, Repeated(U' ', size_.columns), row.style);
    const int margin = row.kind == RowKind::kCommand ? 0 : left_ + 1 + padding_;
    // These have a background of their own, which would be ragged if it ended with the text.
    if (row.style == Style::kGood || row.style == Style::kBad) {
      Put(at, margin, Repeated(U' ', width_), row.style);
    }
    Put(at, margin, row.label, row.label_style);
    Put(at, margin + row.indent, row.text, row.style);
    if (row.cursor >= 0) frame_.cells.cursor = Position{at, margin + row.indent + row.cursor};
  }

  void PaintRows(const std::vector<Row>& rows, int first, int count, int top) {
    for (int i = 0; i < count; ++i) PaintRow(*(rows.begin() + first + i), top + i);
  }

  // `border` is the row that says how much of the body is out of sight.
  void PaintBody(const std::vector<Row>& rows, int top, int height, int border) {
    const int last = Count(rows) - height;
    const int first =
        view_.at_end ? std::max(0, last - view_.scroll) : std::clamp(view_.scroll, 0, last);
    PaintRows(rows, first, height, top);
    frame_.page = height;
    frame_.body_rows = Count(rows);
    frame_.first_row = first;
    if (last == 0) return;
    std::vector<std::string> hidden;
    if (first > 0) hidden.push_back(fmt::format("{} above (PgUp)", first));
    if (first < last) hidden.push_back(fmt::format("{} below (PgDn)", last - first));
    const std::u32string more = ToCells(fmt::format(" more lines: {} ", fmt::join(hidden, ", ")));
    Put(border, left_ + box_width_ - 2 - WidthOf(more), more, Style::kWarn);
  }

  // Scrolls by itself, so that all of the focused item is in sight.
  void PaintBelow(const std::vector<Row>& rows, int top, int height) {
    const int all = Count(rows);
    int begin = all;
    int end = 0;
    for (int i = 0; i < all && view_.focus >= 0; ++i) {
      if (rows[static_cast<std::size_t>(i)].item != view_.focus) continue;
      begin = std::min(begin, i);
      end = i + 1;
    }
    // The notice and the items before it stay as long as there is room.
    const int first = end > height ? std::min(begin, end - height) : 0;
    PaintRows(rows, first, height, top);
    const int right = left_ + box_width_ - 1;
    if (first > 0) Put(top, right, U"^", Style::kWarn);
    if (first + height < all) Put(top + height - 1, right, U"v", Style::kWarn);
  }

  const View& view_;
  Size size_;
  int box_width_;
  int left_;
  int padding_;
  int width_;  // of the text
  int room_;   // rows inside the box
  std::vector<Row> body_;
  std::vector<Row> below_;  // gauge, notice, question, fields and choices
  int gap_;                 // between the two
  bool is_airy_ = false;
  Frame frame_;
};

}  // namespace

Frame Draw(const View& view, Size size, std::string_view product) {
  Painter usual(view, size, UsualBoxWidth(size));
  if (usual.has_open_rows()) {
    constexpr int kWidestForCommands = 124;
    Painter wide(view, size, std::min(size.columns - 4, kWidestForCommands));
    if (!wide.has_open_rows() && wide.is_airy()) return wide.Paint(product);
  } else if (usual.is_airy() || size.columns > 84) {
    return usual.Paint(product);
  }
  // The margins and the shadow are given up for the text.
  return Painter(view, size, size.columns).Paint(product);
}

}  // namespace rescue::tui
