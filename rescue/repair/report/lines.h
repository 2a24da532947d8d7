// Text for people: lines with a label in a column of its own.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/wrap.h"

namespace rescue::report {

// A line of an answer or of the full report. Each interface lays it out for its own screen.
struct AnswerLine {
  std::string label;  // "" goes on with the one above
  Prose text;
  bool to_type = false;  // a command, which stays in one line
  // What nobody may overlook. Something is lost, or wrong: it has a colour, too.
  enum class Weight { kUsual, kStrong, kBad } weight = Weight::kUsual;
  bool is_step = false;  // Scripts read one step from each line, so only a terminal wraps it.
};

// A line of output before it is formatted. Where it is wrapped, its rows align after the label.
// NOLINTBEGIN(google-explicit-constructor)
struct TextLine {
  TextLine() = default;
  TextLine(Prose prose) : text(std::move(prose)) {}
  TextLine(std::string prose) : text(std::move(prose)) {}
  TextLine(const char* prose) : text(prose) {}
  TextLine(std::string padded_label, Prose prose)
      : label(std::move(padded_label)), text(std::move(prose)) {}

  std::string label;
  Prose text;
  bool wraps_in_files = false;
  AnswerLine::Weight weight = AnswerLine::Weight::kUsual;
};
// NOLINTEND(google-explicit-constructor)
using TextLines = std::vector<TextLine>;

enum class Emphasis { kNone, kWeight, kColour };

// Where lines are shown. The default is a file or a pipe.
struct Medium {
  std::size_t columns = 0;  // of a terminal
  Emphasis emphasis = Emphasis::kNone;
  std::string program = {};  // how this program is started, if not by its name
};

// The formatter for all text outside the wizard. It escapes control characters, and wraps prose, but
// never a command. In a file, an error or a row of a table stays on one line, where grep finds it.
std::vector<std::string> Format(const TextLines& lines, const Medium& medium = {});

// The layout of an answer.
TextLines LayOut(const std::vector<AnswerLine>& answer);
inline std::vector<std::string> ToText(const std::vector<AnswerLine>& answer) {
  return Format(LayOut(answer));
}

inline void Add(std::vector<AnswerLine>& lines, AnswerLine line) {
  lines.push_back(std::move(line));
}
// The layout of the full report and of tables, which have longer labels.
void Add(TextLines& lines, const AnswerLine& line);

inline AnswerLine StepAnswer(std::string label, Prose step) {
  return {.label = std::move(label), .text = std::move(step), .is_step = true};
}

template <typename Lines, typename... Args>
void Row(Lines& lines, std::string_view label, fmt::format_string<Args...> format, Args&&... args) {
  Add(lines, {std::string(label), fmt::format(format, std::forward<Args>(args)...)});
}

// One label for all of them.
template <typename Lines, typename Text>
void List(Lines& lines, std::string label, const std::vector<Text>& items,
          AnswerLine::Weight weight = AnswerLine::Weight::kUsual) {
  for (const Text& item : items) Add(lines, {std::exchange(label, ""), item, false, weight});
}

// As the text of a file.
inline std::string Joined(const std::vector<std::string>& lines) {
  std::string text;
  for (const auto& line : lines) text += line + "\n";
  return text;
}

inline std::string Joined(const TextLines& lines) { return Joined(Format(lines)); }

// A blank line, unless there is one.
template <typename Lines>
void Gap(Lines& lines) {
  if (!lines.empty() && !lines.back().text.empty()) lines.emplace_back();
}

}  // namespace rescue::report
