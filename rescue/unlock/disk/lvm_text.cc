#include <cctype>

#include "rescue/common/base/json.h"
#include "rescue/unlock/disk/lvm.h"

namespace rescue::disk {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxNesting = 9;  // the text, its group, volumes, one of them, a segment

// From a word's first letter, or a text's first quote, up to where it ends; without quotes.
std::string WordAt(std::string_view text, std::size_t& at) {
  std::string word;
  if (text[at] != '"') {
    while (at < text.size() && (std::isalnum(static_cast<unsigned char>(text[at])) != 0 ||
                                std::string_view("_.+-").contains(text[at]))) {
      word += text[at++];
    }
    return word;
  }
  for (++at; at < text.size() && text[at] != '"'; ++at) {
    if (text[at] == '\\') ++at;
    if (at < text.size()) word += text[at];
  }
  ++at;
  return word;
}

}  // namespace

// It says the same as JSON with other marks, and is read as that.
std::expected<json, std::string> ParseLvmText(std::string_view text) {
  std::string same = "{";
  bool in_list = false;
  std::size_t at = 0;
  while (at < text.size()) {
    const char c = text[at];
    const bool is_value = in_list || same.ends_with(':');
    const std::size_t start = at;
    if (const std::string word = WordAt(text, at); at > start) {
      if (!std::string_view("{[:").contains(same.back())) same += ',';
      // Whole numbers. Others, and what is less than zero, are in no place that is read: as text.
      const auto number = is_value && c != '"' ? ParseInteger(word) : std::nullopt;
      same += number ? std::to_string(*number)
                     : json(word).dump(-1, ' ', true, json::error_handler_t::replace);
      continue;
    }
    ++at;
    in_list = in_list ? c != ']' : c == '[';
    if (c == '#') {
      at = std::min(text.find('\n', at), text.size());
    } else if (c == '=' || c == '{') {
      same += c == '=' ? ":" : ":{";
    } else if (c == '[' || c == ']' || c == '}') {
      same += c;
    } else if (c != ',' && std::isspace(static_cast<unsigned char>(c)) == 0) {
      return std::unexpected(fmt::format("syntax error at byte {}", start));
    }
  }
  auto parsed = ParseJson(same + '}', kMaxNesting);
  if (!parsed || at > text.size()) return std::unexpected("syntax error");
  return *std::move(parsed);
}

}  // namespace rescue::disk
