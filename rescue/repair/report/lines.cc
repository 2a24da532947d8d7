#include "rescue/repair/report/lines.h"

namespace rescue::report {
namespace {

constexpr std::size_t kAnswerLabelWidth = 9;
constexpr std::size_t kReportLabelWidth = 12;
// If a label leaves less room, the text starts on the next row.
constexpr std::size_t kNarrowestText = 20;

Prose EscapeProse(const Prose& prose) {
  std::vector<Prose::Piece> pieces = prose.pieces();
  for (Prose::Piece& piece : pieces) piece.text = Escaped(piece.text);
  return Prose(pieces);
}

std::string Emphasize(const std::string& row, AnswerLine::Weight weight, Emphasis emphasis) {
  if (emphasis == Emphasis::kNone || weight == AnswerLine::Weight::kUsual) return row;
  const bool is_red = emphasis == Emphasis::kColour && weight == AnswerLine::Weight::kBad;
  return fmt::format("\x1b[{}m{}\x1b[0m", is_red ? "1;31" : "1", row);
}

TextLine WithLabelWidth(const AnswerLine& line, std::size_t width) {
  if (line.label.empty() && line.text.empty()) return {};
  return {width == 0 ? "" : fmt::format("{:<{}} ", line.label, width),
          line.to_type ? AsCommand(line.text) : line.text};
}

}  // namespace

std::vector<std::string> Format(const TextLines& lines, const Medium& medium) {
  std::vector<std::string> rows;
  for (const TextLine& line : lines) {
    const std::size_t in_file = line.wraps_in_files ? kTextColumns : SIZE_MAX;
    const std::size_t columns = medium.columns == 0
                                    ? in_file
                                    : std::clamp(medium.columns, 2 * kNarrowestText, kTextColumns);
    std::string label = Escaped(line.label);
    Prose text =
        EscapeProse(medium.program.empty() ? line.text : WithProgram(line.text, medium.program));
    const bool fits = label.size() + std::min(text.text().size(), kNarrowestText) <= columns;
    if (!fits)
      std::ranges::move(Wrapped(std::exchange(label, "    "), columns), std::back_inserter(rows));
    // The rows of an indented line keep its indentation.
    const std::size_t indent = text.text().starts_with("  ") ? 2 : 0;
    std::string hanging(label.size() + indent, ' ');
    // Each row of a comment among commands is a comment.
    if (text.text().starts_with("# ")) {
      text = text.text().substr(2);
      label += "# ";
      hanging += "# ";
    }
    const bool is_short = label.size() + text.text().size() <= columns;
    for (const std::string& row :
         is_short ? std::vector{text.text()} : Wrapped(text, columns - hanging.size())) {
      rows.push_back(label + Emphasize(row, line.weight, medium.emphasis));
      label = hanging;
    }
  }
  return rows;
}

TextLines LayOut(const std::vector<AnswerLine>& answer) {
  TextLines lines;
  std::size_t width = 0;  // The headline comes before the first label, and is not indented.
  for (const AnswerLine& part : answer) {
    if (!part.label.empty()) width = kAnswerLabelWidth;
    TextLine& line = lines.emplace_back(WithLabelWidth(part, width));
    line.wraps_in_files = !part.is_step;
    line.weight = part.weight;
  }
  return lines;
}

void Add(TextLines& lines, const AnswerLine& line) {
  lines.push_back(WithLabelWidth(line, kReportLabelWidth));
}

}  // namespace rescue::report
