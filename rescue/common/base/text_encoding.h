// Text as people, Windows and other programs save it.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

// UTF-16, with a byte-order mark or without: what PowerShell's `>` writes.
bool IsUtf16(ByteView text);
// Converts UTF-16 to UTF-8 in the caller's memory, and returns its size. Half of a surrogate pair
// becomes three bytes that are not valid UTF-8.
std::size_t DecodeUtf16(ByteView text, std::endian order, std::span<std::byte> into);
// The same for text that IsUtf16, whose first bytes show the order. It drops a byte-order mark.
std::size_t DecodeUtf16(ByteView text, std::span<std::byte> into);
// How much memory that takes at most.
constexpr std::size_t RoomForUtf8(std::size_t utf16_bytes) { return utf16_bytes / 2 * 3; }

// UTF-8 without a byte-order mark, whose lines end with "\n". For what holds no secret.
std::string PlainText(std::string_view text);

// Without blanks, line breaks and zeros at both ends.
std::string_view Trimmed(std::string_view text);
// Returns the rest of `text` after the first `mark`, or nothing.
inline std::string_view TextAfter(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == std::string_view::npos ? std::string_view() : text.substr(at + mark.size());
}
// The line that has this letter; 1 is the first.
std::size_t LineAt(std::string_view text, std::size_t position);
// The name that was probably meant, with up to two letters wrong; else "".
std::string Closest(std::string_view word, const std::vector<std::string>& names);
inline constexpr std::string_view kYamlIsTooDeep = "the YAML is nested more than 32 levels deep";
// What the parser of YAML says of a line, as what to look for there.
std::string_view YamlFault(std::string_view message);
// What stands between blanks.
std::vector<std::string> WordsOf(std::string_view text);
// Of ASCII letters.
std::string LowerCase(std::string text);

// Returns the length of the UTF-8 sequence that starts with this byte, or 1 if none does.
std::size_t CharacterSize(char first);
// Returns true for the bytes of a UTF-8 sequence that follow its first.
bool ContinuesCharacter(char byte);
// Removes the first character from `text`, which must not be empty. If that is not valid UTF-8, it
// removes one byte and returns nullopt.
std::optional<char32_t> TakeCharacter(std::string_view& text);
// ShellWord's $'...' form, with every byte outside of printable ASCII as \xNN.
std::string EscapedShellWord(std::string_view word);

// A character's bytes, for what has to stay in secret memory, too; gives how many.
inline constexpr std::size_t kLongestCharacter = 4;
std::size_t EncodeUtf8(char32_t character, std::span<std::byte> into);

// What is left of a UUID of any kind (a file system's, LVM's) without the way it is written: tag,
// quotes, braces, dashes, capitals. Two are the same when this is.
std::string UuidDigits(std::string_view text);

// A UUID as blkid, fstab, crypttab, /dev/disk/by-uuid and hypervisors show it ("UUID=...",
// "luks-...", in quotes or braces, without dashes, in capitals):
// "78587c41-ed99-4337-8022-dc28be882f72". Error: kUsage "bad-uuid".
Result<std::string> ParseUuid(std::string_view text);

// The same with its first three numbers in the other byte order, on which GPT, firmware tables and
// hypervisors do not agree.
std::string SwapUuid(std::string uuid);

}  // namespace rescue
