// Text for people: lines with a label in a column of its own.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::report {

// A line of an answer or of the full report. Each interface lays it out for its own screen.
struct AnswerLine {
  std::string label;  // "" goes on with the one above
  Prose text;
  bool to_type = false;  // a command, which stays in one line
  // What nobody may overlook. Something is lost, or wrong: it has a colour, too.
  enum class Weight { kUsual, kStrong, kBad } weight = Weight::kUsual;
};

// Text that is laid out: a file, or a table that only the command line prints.
using TextLines = std::vector<std::string>;
inline constexpr std::size_t kLabelWidth = 12;

// The layout of the full report, which is not wrapped.
inline std::string InColumns(const AnswerLine& line) {
  if (line.label.empty() && line.text.empty()) return {};
  return fmt::format("{:<{}} {}", line.label, kLabelWidth, line.text);
}

inline void Add(std::vector<AnswerLine>& lines, AnswerLine line) {
  lines.push_back(std::move(line));
}
inline void Add(TextLines& lines, const AnswerLine& line) { lines.push_back(InColumns(line)); }

template <typename Lines, typename... Args>
void Row(Lines& lines, std::string_view label, fmt::format_string<Args...> format, Args&&... args) {
  Add(lines, {std::string(label), fmt::format(format, std::forward<Args>(args)...)});
}

// One label for all of them.
template <typename Lines, typename Text>
void List(Lines& lines, std::string label, const std::vector<Text>& items) {
  for (const Text& item : items) Add(lines, {std::exchange(label, ""), item});
}

// As the text of a file.
inline std::string Joined(const TextLines& lines) {
  std::string text;
  for (const auto& line : lines) text += line + "\n";
  return text;
}

// A blank line, unless there is one.
inline void Gap(std::vector<AnswerLine>& lines) {
  if (!lines.empty() && !lines.back().text.empty()) lines.emplace_back();
}
inline void Gap(TextLines& lines) {
  if (!lines.empty() && !lines.back().empty()) lines.emplace_back();
}

}  // namespace rescue::report
