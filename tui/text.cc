#include "tui/text.h"

namespace rescue::tui {
namespace {

// One cell wide on every terminal: Latin, Greek, Cyrillic, box drawing and block elements.
bool IsOneCell(char32_t c) {
  return (c >= U' ' && c <= U'~') || (c >= 0xA1 && c <= 0x17F && c != 0xAD) ||
         (c >= 0x391 && c <= 0x3C9 && c != 0x3A2) || (c >= 0x400 && c <= 0x45F) ||
         (c >= 0x2500 && c <= 0x259F);
}

Style StyleOf(std::string_view label, bool is_safe_to_boot) {
  constexpr std::pair<std::string_view, Style> kStyles[] = {
      {"WARNING", Style::kBad},    {"corrupt", Style::kBad},      {"at risk", Style::kWarn},
      {"DIVERGENCE", Style::kBad}, {"error", Style::kBad},        {"alarm", Style::kWarn},
      {"caution", Style::kWarn},   {"warning", Style::kWarn},     {"lost", Style::kWarn},
      {"remove", Style::kStrong},  {"RECOMMENDED", Style::kGood}, {"recommended", Style::kGood},
      {"verified", Style::kGood},  {"rehearsal", Style::kGood},   {"boot", Style::kWarn},
      {"cause", Style::kStrong},   {"kept", Style::kGood}};
  if (label == "boot" && is_safe_to_boot) return Style::kGood;
  const auto* const found =
      std::ranges::find(kStyles, label, [](const auto& s) { return s.first; });
  return found == std::end(kStyles) ? Style::kPlain : found->second;
}

}  // namespace

std::u32string ToCells(std::string_view utf8) {
  std::u32string cells;
  cells.reserve(utf8.size());
  while (!utf8.empty()) {
    const char32_t c = TakeCharacter(utf8).value_or(U'?');
    cells.push_back(IsOneCell(c) ? c : U'?');
  }
  return cells;
}

std::u32string CommandToCells(std::string_view command) {
  const auto is_ascii = [](char c) { return static_cast<unsigned char>(c) < 0x80; };
  std::string text;
  for (const auto* at = command.begin(); at != command.end();) {
    const auto* const first = std::find_if_not(at, command.end(), is_ascii);
    text.append(at, first);
    at = std::find_if(first, command.end(), is_ascii);
    if (at != first) text += "'" + EscapedShellWord({first, at}) + "'";
  }
  return ToCells(text);
}

std::string ToUtf8(std::u32string_view cells) {
  std::string text;
  std::array<std::byte, kLongestCharacter> bytes{};
  for (const char32_t c : cells) text += AsText(ByteView(bytes).first(EncodeUtf8(c, bytes)));
  return text;
}

std::u32string ToAscii(std::u32string_view cells) {
  constexpr std::pair<char32_t, char32_t> kSimilar[] = {
      {U'─', U'-'}, {U'│', U'|'}, {U'█', U'#'}, {U'░', U'.'}};
  std::u32string plain(cells);
  for (char32_t& c : plain) {
    if (c < 0x80) continue;
    const auto* const similar =
        std::ranges::find(kSimilar, c, [](const auto& s) { return s.first; });
    c = similar != std::end(kSimilar) ? similar->second : c >= 0x2500 && c < 0x2580 ? U'+' : U'?';
  }
  return plain;
}

std::vector<std::u32string> Wrap(std::u32string_view text, std::size_t width) {
  std::vector<std::u32string> lines;
  const std::size_t indent = std::min(text.find_first_not_of(U' '), text.size());
  const std::u32string margin(std::min(indent, width / 2), U' ');
  text.remove_prefix(indent);
  const std::size_t room = std::max<std::size_t>(width - margin.size(), 1);
  while (text.size() > room) {
    // A blank right behind the room is as good as one inside.
    std::size_t cut = text.substr(0, room + 1).rfind(U' ');
    std::size_t skip = 1;
    if (cut == std::u32string_view::npos || cut == 0) {
      cut = room;
      skip = 0;
    }
    lines.push_back(margin + std::u32string(text.substr(0, cut)));
    text.remove_prefix(cut + skip);
    text.remove_prefix(std::min(text.find_first_not_of(U' '), text.size()));
  }
  lines.push_back(text.empty() ? std::u32string() : margin + std::u32string(text));
  if (lines.size() > 1 && lines.back().empty()) lines.pop_back();
  return lines;
}

std::vector<std::u32string> FoldCommand(std::u32string_view command, std::size_t width,
                                        bool fills_rows) {
  std::vector<std::u32string> rows;
  while (command.size() > width) {
    // Between two words, else inside of one; in single quotes a backslash would be part of the
    // text.
    std::size_t between = 0;
    std::size_t inside = 0;
    char32_t quote = 0;
    for (std::size_t i = 0; i < width; ++i) {
      const char32_t c = command[i];
      if (quote != U'\'' && i > 0 && command[i - 1] != U'\\') {
        inside = i;
        if (c != U' ' && command[i - 1] == U' ' && quote == 0) between = i;
      }
      if (c == quote) {
        quote = 0;
      } else if (quote == 0 && (c == U'\'' || c == U'"')) {
        quote = c;
      }
    }
    const std::size_t cut = between > 0 ? between : inside > 0 ? inside : width - 1;
    std::u32string& row = rows.emplace_back(command.substr(0, cut));
    if (fills_rows && between > 0) row.resize(width - 1, U' ');
    row += U'\\';
    command.remove_prefix(cut);
  }
  rows.emplace_back(command);
  return rows;
}

std::vector<Line> FromReport(const std::vector<report::AnswerLine>& lines, bool is_safe_to_boot) {
  std::vector<Line> result;
  Style style = Style::kPlain;
  for (const report::AnswerLine& line : lines) {
    if (line.label.empty() && line.text.empty()) {
      style = Style::kPlain;
      result.push_back({"", ""});
      continue;
    }
    // What continues a warning is part of it.
    if (!line.label.empty()) style = StyleOf(line.label, is_safe_to_boot);
    result.push_back(Labelled(line.label, line.text.WithoutOptions(), style));
  }
  return result;
}

void Cells::Put(int row, int column, std::u32string_view text, Style style) {
  for (const char32_t glyph : text) {
    if (Inside(row, column)) cells_[Index(row, column)] = {glyph, style};
    ++column;
  }
}

void Cells::MakeAscii() {
  for (auto& cell : cells_) {
    if (cell.glyph >= 0x80) cell.glyph = ToAscii(std::u32string_view(&cell.glyph, 1)).front();
  }
}

Look LookOf(Style style, bool colours) {
  using enum Colour;
  // Text on the panel is never bold: many terminals would show it in a lighter colour.
  constexpr Look kBlackOnPanel = {.front = kBlack, .back = kWhite};
  constexpr Look kBlueOnPanel = {.front = kBlue, .back = kWhite};
  constexpr Look kWhiteOnBlue = {.bold = true, .front = kWhite, .back = kBlue};
  constexpr Look kBold = {.bold = true};
  constexpr Look kReverse = {.reverse = true};
  // With colours, and without.
  static constexpr std::pair<Look, Look> kLooks[] = {
      {kBlackOnPanel, {}},                                     // kPlain
      {kBlueOnPanel, kBold},                                   // kStrong
      {kBlueOnPanel, {}},                                      // kLabel
      {kBlackOnPanel, {}},                                     // kDim
      {{.front = kBlack, .back = kGreen}, kBold},              // kGood
      {{.front = kRed, .back = kWhite}, kBold},                // kWarn
      {{.bold = true, .front = kWhite, .back = kRed}, kBold},  // kBad
      {kWhiteOnBlue, {.bold = true, .reverse = true}},         // kBar
      {kWhiteOnBlue, kReverse},                                // kFocus
      {kBlackOnPanel, {}},                                     // kField
      {kBlackOnPanel, {}},                                     // kRule
      {kBlueOnPanel, kBold},                                   // kCommand
      {{.front = kWhite, .back = kBlue}, {}},                  // kBackdrop
      {{.front = kWhite, .back = kBlack}, {}}};                // kShadow
  static_assert(std::size(kLooks) == CountOf<Style>());
  const auto& [coloured, monochrome] = kLooks[static_cast<std::size_t>(style)];
  return colours ? coloured : monochrome;
}

}  // namespace rescue::tui
