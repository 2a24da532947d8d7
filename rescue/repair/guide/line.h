// Text for a person, before an interface wraps and colours it.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::guide {

// What a piece of text is, not how it looks: tui::LookOf has colours and attributes.
enum class Style : std::uint8_t {
  kPlain,
  kStrong,
  kLabel,
  kDim,
  kGood,
  kWarn,
  kBad,
  kBar,    // header and footer
  kFocus,  // what Enter acts on
  kField,  // where text can be typed
  kRule,
  kCommand,   // to be typed elsewhere; never broken like a sentence
  kBackdrop,  // around the box
  kShadow,
};

inline constexpr int kLabelColumn = 13;  // a report's labels and a blank

// A line of a screen's text before it is wrapped: an optional label in a column of its own.
struct Line {
  std::string label;
  std::string text;
  Style style = Style::kPlain;
  int column = 0;  // where the text begins
};

inline Line Text(std::string text, Style style = Style::kPlain) {
  return {"", std::move(text), style};
}
inline Line Labelled(std::string label, std::string text, Style style = Style::kPlain) {
  return {std::move(label), std::move(text), style, kLabelColumn};
}

struct Description {
  std::vector<Line> body;
  std::vector<Line> notice;  // It comes last, and stays in sight.

  void Say(Line line) { body.push_back(std::move(line)); }
  void Say(std::vector<Line> lines) { std::ranges::move(lines, std::back_inserter(body)); }
  void Say(std::string text, Style style = Style::kPlain) { Say(Text(std::move(text), style)); }
};

}  // namespace rescue::guide
