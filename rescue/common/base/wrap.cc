#include "rescue/common/base/wrap.h"

namespace rescue {
namespace {

constexpr std::string_view kCommandMarker = "run: ";
// So much text, such as the number of a step, stays in the row of its command.
constexpr std::size_t kShortLead = 12;

// Returns for each byte whether it belongs to a command.
std::vector<bool> MarkCommands(const Prose& prose) {
  const std::string_view text = prose.text();
  std::vector<bool> marks;
  for (const Prose::Piece& piece : prose.pieces())
    marks.insert(marks.end(), piece.text.size(), piece.is_command);
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (marks[at]) continue;
    if (text.substr(0, at).ends_with(kCommandMarker)) {
      for (; at < text.size(); ++at) marks[at] = true;
    } else if (text[at] == '`' && text.substr(at + 1).contains('`')) {
      while (text[++at] != '`') marks[at] = true;
    }
  }
  return marks;
}

bool StartsShellCommand(std::string_view before) {
  constexpr std::string_view kLeads[] = {"sudo ", "| ", "&& ", "; ", ": "};
  bool is_quoted = false;
  for (std::size_t at = 0; at < before.size(); ++at) {
    if (before[at] == '\'') is_quoted = !is_quoted;
    if (before[at] == '\\' && !is_quoted) ++at;
  }
  return before.find_first_not_of(' ') == std::string_view::npos ||
         (!is_quoted && std::ranges::any_of(
                            kLeads, [&](std::string_view lead) { return before.ends_with(lead); }));
}

}  // namespace

std::vector<std::string> Wrapped(const Prose& prose, std::size_t width) {
  const std::string_view text = prose.text();
  if (text.size() <= width) return {prose.text()};
  const std::vector<bool> is_command = MarkCommands(prose);
  std::vector<std::string> rows(1);
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t begin = text.find_first_not_of(' ', at);
    if (begin == std::string_view::npos) break;
    std::size_t end = begin;
    while (end < text.size() && (text[end] != ' ' || is_command[end])) ++end;
    const std::size_t used = rows.back().size();
    const bool stays = used == 0 || (is_command[begin] && used <= kShortLead);
    if (used + end - at > width && !stays) {
      rows.emplace_back();
      at = begin;
    }
    rows.back() += text.substr(at, end - at);
    at = end;
  }
  return rows;
}

Prose WithProgram(const Prose& prose, std::string_view program) {
  constexpr std::string_view kName = "etcd-rescue ";
  const std::string_view text = prose.text();
  const std::vector<bool> is_command = MarkCommands(prose);
  std::vector<Prose::Piece> pieces(1);
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (pieces.back().is_command != is_command[at])
      pieces.push_back({.text = "", .is_command = is_command[at]});
    std::string& piece = pieces.back().text;
    if (is_command[at] && text.substr(at).starts_with(kName) && StartsShellCommand(piece)) {
      piece += program;
      at += kName.size() - 1;
    }
    piece += text[at];
  }
  return Prose(pieces);
}

}  // namespace rescue
