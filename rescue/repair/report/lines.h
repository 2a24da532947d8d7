// Text for people: lines with a label in a column of its own.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::report {

using TextLines = std::vector<std::string>;
inline constexpr std::size_t kLabelWidth = 12;

template <typename... Args>
void Row(TextLines& lines, std::string_view label, fmt::format_string<Args...> format,
         Args&&... args) {
  lines.push_back(fmt::format("{:<{}} {}", label, kLabelWidth,
                              fmt::format(format, std::forward<Args>(args)...)));
}

// One label for all of them.
inline void List(TextLines& lines, std::string_view label, const TextLines& items) {
  for (const auto& item : items) Row(lines, std::exchange(label, ""), "{}", item);
}

// As the text of a file.
inline std::string Joined(const TextLines& lines) {
  std::string text;
  for (const auto& line : lines) text += line + "\n";
  return text;
}

// A blank line, unless there is one.
inline void Gap(TextLines& lines) {
  if (!lines.empty() && !lines.back().empty()) lines.emplace_back();
}

}  // namespace rescue::report
