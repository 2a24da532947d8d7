// Finds the messages of the table in etcd's log.
#include <cctype>
#include <ranges>

#include "rescue/advice/causes/table.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::causes {
namespace {

constexpr std::string_view kAnyText = "...";
constexpr std::size_t kMaxMatchLength = 100;

bool IsLetter(std::string_view text, std::size_t at) {
  return at < text.size() && std::isalpha(static_cast<unsigned char>(text[at])) != 0;
}

// Returns the literal pieces between a message's placeholders.
std::vector<std::string_view> PiecesOf(std::string_view message) {
  std::vector<std::string_view> pieces;
  std::size_t begin = 0;
  for (std::size_t at = 0; at < message.size(); ++at) {
    const bool is_number = (message[at] == 'N' || message[at] == 'M') &&
                           !IsLetter(message, at - 1) && !IsLetter(message, at + 1);
    if (!is_number && !message.substr(at).starts_with(kAnyText)) continue;
    if (at > begin) pieces.push_back(message.substr(begin, at - begin));
    begin = at + (is_number ? 1 : kAnyText.size());
    at = begin - 1;
  }
  if (begin < message.size()) pieces.push_back(message.substr(begin));
  return pieces;
}

std::string_view MatchPieces(std::span<const std::string_view> pieces, std::string_view line) {
  std::size_t begin = std::string_view::npos;
  std::size_t end = 0;
  for (const std::string_view piece : pieces) {
    const std::size_t at = line.find(piece, end);
    if (at == std::string_view::npos) return {};
    begin = std::min(begin, at);
    end = at + piece.size();
  }
  // A message may end with a number, or with an IPv4 address.
  const std::size_t last =
      line.substr(0, line.find_first_not_of("0123456789.", end)).find_last_not_of('.');
  end = std::max(end, last + 1);
  return pieces.empty() ? std::string_view() : line.substr(begin, end - begin);
}

}  // namespace

std::string_view Match(std::string_view message, std::string_view line) {
  return MatchPieces(PiecesOf(message), line);
}

std::string FindInLog(const Row& row, std::span<const std::string> lines) {
  if (std::ranges::all_of(lines, &std::string::empty)) return {};
  for (const std::string_view message : row.messages) {
    const auto pieces = PiecesOf(message);
    for (const std::string& line : lines | std::views::reverse) {
      const std::string_view match = MatchPieces(pieces, line);
      if (match.empty()) continue;
      return Printable(Trimmed(match), kMaxMatchLength);
    }
  }
  return {};
}

}  // namespace rescue::causes
