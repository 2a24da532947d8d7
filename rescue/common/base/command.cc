#include "rescue/common/base/command.h"

namespace rescue {
namespace {

// What belongs to one argument, or to the value of one.
bool JoinsWords(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view("-_+.:/@%").contains(c);
}

// The word is the beginning of another one, as NAME is of NAMESPACE.
bool GoesOn(std::string_view text, std::size_t end) {
  return end < text.size() && text[end] >= 'A' && text[end] <= 'Z';
}

std::string QuotedIn(char quote, const std::string& text) {
  std::string word = ShellWord(text);
  if (quote == 0 || word == text) return word;
  // The quotes around it end for a moment.
  return quote + ShellWord(word) + quote;
}

}  // namespace

std::string FillIn(std::string_view commands, std::span<const StandIn> words) {
  std::string filled;
  std::string part;  // of an argument, until its end is seen
  bool has_value = false;
  char quote = 0;  // those that the part stands in
  const auto end_part = [&] {
    filled += std::exchange(has_value, false) ? QuotedIn(quote, part) : part;
    part.clear();
  };
  while (!commands.empty()) {
    const auto stand_in = std::ranges::find_if(words, [&](const StandIn& each) {
      return !each.value.empty() && !each.word.empty() && commands.starts_with(each.word) &&
             !GoesOn(commands, each.word.size());
    });
    if (stand_in != words.end()) {
      part += stand_in->value;
      has_value = true;
      commands.remove_prefix(stand_in->word.size());
      continue;
    }
    const char c = commands.front();
    commands.remove_prefix(1);
    if (JoinsWords(c)) {
      part += c;
      continue;
    }
    end_part();
    filled += c;
    if (c == '\n' || c == quote) {
      quote = 0;
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    }
  }
  end_part();
  return filled;
}

Prose FormatOptions(std::string_view option, std::span<const std::string> values) {
  std::vector<Prose::Piece> pieces;
  for (const std::string& value : values) {
    pieces.insert(pieces.end(), {{" "}, {std::string(option), true}, {" " + ShellWord(value)}});
  }
  return Prose(pieces);
}

}  // namespace rescue
