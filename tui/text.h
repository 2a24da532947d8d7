// Text as the wizard shows it: one character one cell, wrapped at blanks, nothing that could steer
// a terminal.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/repair/guide/wording.h"
#include "rescue/repair/report/lines.h"

namespace rescue::tui {

using guide::Capitalized;
using guide::ErrorLines;
using guide::Labelled;
using guide::Line;
using guide::ShortNames;
using guide::StepLines;
using guide::Style;
using guide::Text;

// UTF-8 to cells. Control characters, broken sequences and whatever a terminal might show in no
// cell or in two become '?': text comes from disks, too.
std::u32string ToCells(std::string_view utf8);
// The other way, for lines and tests.
std::string ToUtf8(std::u32string_view cells);
// With every character that is not ASCII replaced by a similar one.
std::u32string ToAscii(std::u32string_view cells);
// A console may show only ASCII, and a command must survive that. So the other characters, which
// ShellWord has put in single quotes, become escapes.
std::u32string CommandToCells(std::string_view command);

// Lines of at most `width` cells; breaks at blanks, and inside a word only when it has no room.
// Leading blanks are kept and repeated for the lines that follow. An empty text is one empty line.
std::vector<std::u32string> Wrap(std::u32string_view text, std::size_t width);

// A command in rows of at most `width` cells that a shell reads as one line: each but the last ends
// with a backslash. With `fills_rows`, spaces between two words move that to the last cell: some
// terminals copy the coloured cells after it as spaces, which would end the command.
std::vector<std::u32string> FoldCommand(std::u32string_view command, std::size_t width,
                                        bool fills_rows = false);

// The lines of a report. Their style follows the label.
std::vector<Line> FromReport(const std::vector<report::AnswerLine>& lines,
                             bool is_safe_to_boot = false);

// A screen as a grid of cells: what drawing makes, what a terminal shows and what tests compare.

struct Size {
  int rows = 24;
  int columns = 80;
  bool operator==(const Size&) const = default;
};

struct Cell {
  char32_t glyph = U' ';
  Style style = Style::kPlain;
};

struct Position {
  int row = 0;
  int column = 0;
};

class Cells {
 public:
  explicit Cells(Size size)
      : size_(size),
        cells_(static_cast<std::size_t>(size.rows) * static_cast<std::size_t>(size.columns)) {}

  Size size() const { return size_; }
  const Cell& at(int row, int column) const { return cells_[Index(row, column)]; }

  // What does not fit is cut off; positions outside are ignored.
  void Put(int row, int column, std::u32string_view text, Style style);
  // Every character of the grid becomes ASCII.
  void MakeAscii();

  // Where the terminal's cursor is to be; hidden without.
  std::optional<Position> cursor;

 private:
  std::size_t Index(int row, int column) const {
    return static_cast<std::size_t>(row) * static_cast<std::size_t>(size_.columns) +
           static_cast<std::size_t>(column);
  }
  bool Inside(int row, int column) const {
    return row >= 0 && row < size_.rows && column >= 0 && column < size_.columns;
  }

  Size size_;
  std::vector<Cell> cells_;
};

// How a style looks: attributes and colours, for terminals with colours and without. Colours only
// repeat what the words say already.

// ANSI numbers; kDefault leaves the terminal's own.
enum class Colour : signed char {
  kDefault = -1,
  kBlack = 0,
  kRed = 1,
  kGreen = 2,
  kBlue = 4,
  kWhite = 7,
};

struct Look {
  bool bold = false;
  bool reverse = false;
  Colour front = Colour::kDefault;
  Colour back = Colour::kDefault;
  bool operator==(const Look&) const = default;
};

Look LookOf(Style style, bool colours);

}  // namespace rescue::tui
