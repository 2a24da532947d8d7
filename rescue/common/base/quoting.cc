// The one place that escapes text for a terminal, and the one that quotes it for a shell.
#include "rescue/common/base/text_encoding.h"

namespace rescue {
namespace {

// These control a terminal, cannot be seen, or reorder the text around them. The joiners U+200C and
// U+200D are missing, because they belong to ordinary words in some scripts.
constexpr std::pair<char32_t, char32_t> kHiddenCharacters[] = {
    {0x00, 0x1f},     {0x7f, 0x9f},     {0xad, 0xad},     {0x61c, 0x61c},  {0x200b, 0x200b},
    {0x200e, 0x200f}, {0x2028, 0x202e}, {0x2060, 0x206f}, {0xfeff, 0xfeff}};

bool IsPrintableAscii(char c) { return c >= ' ' && c <= '~'; }

bool IsVisible(std::optional<char32_t> character) {
  return character && std::ranges::none_of(kHiddenCharacters, [&](const auto& range) {
           return *character >= range.first && *character <= range.second;
         });
}

std::string EscapedByte(char byte) {
  return fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
}

}  // namespace

std::string Printable(std::string_view text, std::size_t limit) {
  if (text.size() <= limit && std::ranges::all_of(text, IsPrintableAscii)) return std::string(text);
  std::string shown;
  for (std::size_t characters = 0; !text.empty();) {
    if (characters >= limit) return shown + "...";
    std::string_view bytes = text;
    const bool is_visible = IsVisible(TakeCharacter(text));
    bytes.remove_suffix(text.size());
    if (is_visible) {
      shown += bytes;
      ++characters;
      continue;
    }
    for (const char byte : bytes) shown += EscapedByte(byte);
    characters += 4 * bytes.size();
  }
  return shown;
}

std::string Escaped(std::string_view text) { return Printable(text, std::string::npos); }

// The quote is escaped as \x27, so that the word ends at the same place in a shell without $'...'.
std::string EscapedShellWord(std::string_view word) {
  std::string quoted = "$'";
  for (const char c : word) {
    const bool stays = IsPrintableAscii(c) && c != '\'' && c != '\\';
    quoted += stays ? std::string(1, c) : EscapedByte(c);
  }
  return quoted + "'";
}

std::string ShellWord(std::string_view word) {
  constexpr std::string_view kPlain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_=+.,:/@%";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string_view::npos) {
    return std::string(word);
  }
  if (!CanBeArgument(word)) return "\"${NAME_WITH_A_ZERO_BYTE:?}\"";
  if (Escaped(word) != word) return EscapedShellWord(word);
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

}  // namespace rescue
