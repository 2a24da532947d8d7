#include "rescue/common/base/text_encoding.h"

#include <strings.h>
#include <utf8.h>

#include <cctype>
#include <iterator>
#include <numeric>
#include <ranges>
#include <sstream>

namespace rescue {
namespace {

constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
constexpr std::string_view kBigMark = "\xFE\xFF";
constexpr std::string_view kLittleMark = "\xFF\xFE";

bool IsHex(std::string_view text) {
  return std::ranges::all_of(text, [](unsigned char c) { return std::isxdigit(c) != 0; });
}

// How many letters have to be put in, taken out or changed.
std::size_t Distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = std::exchange(row[0], i + 1);
    for (std::size_t j = 0; j < b.size(); ++j) {
      const std::size_t changed = diagonal + (a[i] == b[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({changed, row[j] + 1, diagonal + 1});
    }
  }
  return row.back();
}

}  // namespace

bool IsUtf16(ByteView text) {
  if (text.size() < 2 || text.size() % 2 != 0) return false;
  const std::string_view start = AsText(text).substr(0, 2);
  // Text begins with a letter or a bracket, of which UTF-16 makes two bytes, one of them zero.
  return start == kBigMark || start == kLittleMark || (start[0] == '\0') != (start[1] == '\0');
}

// Not iconv, which lacks UTF-16 in a static program, or crashes there.
std::size_t DecodeUtf16(ByteView text, std::endian order, std::span<std::byte> into) {
  const auto unit_at = [&](std::size_t index) -> char16_t {
    ByteReader reader(text.subspan(2 * index));
    return order == std::endian::big ? reader.Read<ub16>()->Get() : reader.Read<ul16>()->Get();
  };
  const auto units =
      std::views::iota(std::size_t{0}, text.size() / 2) | std::views::transform(unit_at);
  char* const start = reinterpret_cast<char*>(into.first(RoomForUtf8(text.size())).data());
  char* end = start;
  for (auto unit = units.begin(); unit != units.end();) {
    // utfcpp's checked functions would throw a part of the text, which may be a secret.
    const bool is_pair =
        unit + 1 != units.end() && (unit[0] & 0xFC00U) == 0xD800 && (unit[1] & 0xFC00U) == 0xDC00;
    end = is_pair ? utf8::unchecked::utf16to8(unit, unit + 2, end)
                  : utf8::unchecked::append(*unit, end);
    unit += is_pair ? 2 : 1;
  }
  return static_cast<std::size_t>(end - start);
}

std::size_t DecodeUtf16(ByteView text, std::span<std::byte> into) {
  const std::string_view start = AsText(text).substr(0, 2);
  const bool is_big = start == kBigMark || start.starts_with('\0');
  if (start == kBigMark || start == kLittleMark) text = text.subspan(2);
  return DecodeUtf16(text, is_big ? std::endian::big : std::endian::little, into);
}

std::string PlainText(std::string_view text) {
  std::string plain(text);
  if (IsUtf16(AsBytes(text))) {
    plain.resize(RoomForUtf8(text.size()));
    plain.resize(DecodeUtf16(AsBytes(text), std::as_writable_bytes(std::span(plain))));
  }
  if (plain.starts_with(kUtf8Mark)) plain.erase(0, kUtf8Mark.size());
  std::size_t size = 0;
  for (std::size_t at = 0; at < plain.size(); ++at) {
    if (plain[at] != '\r' || plain[at + 1] != '\n') plain[size++] = plain[at];
  }
  plain.resize(size);
  if (plain.find('\n') == std::string::npos) std::ranges::replace(plain, '\r', '\n');
  return plain;
}

std::string_view Trimmed(std::string_view text) {
  constexpr std::string_view kBlanks(" \t\r\n\f\v\0", 7);
  const std::size_t first = text.find_first_not_of(kBlanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kBlanks) + 1 - first);
}

std::size_t LineAt(std::string_view text, std::size_t position) {
  return 1 + static_cast<std::size_t>(std::ranges::count(text.substr(0, position), '\n'));
}

std::string Closest(std::string_view word, const std::vector<std::string>& names) {
  std::string closest;
  std::size_t least = 3;
  for (const std::string& name : names) {
    const std::size_t distance = Distance(word, name);
    if (distance >= least) continue;
    closest = name;
    least = distance;
  }
  return closest;
}

std::string_view YamlFault(std::string_view message) {
  constexpr std::string_view kNoField =
      "expected NAME: VALUE, indented with spaces (not tabs) like the lines around it";
  constexpr std::pair<std::string_view, std::string_view> kFaults[] = {
      {"bad file", kYamlIsTooDeep},
      {"illegal map value", kNoField},
      {"illegal tab when looking for indentation", kNoField},
      {"end of map not found", kNoField},
      {"end of sequence not found", kNoField},
      {"unknown token", "a value that starts with this character must be quoted"},
      {"end of map flow not found", "a closing } is missing on or before this line"},
      {"end of sequence flow not found", "a closing ] is missing on or before this line"}};
  for (const auto& [said, meant] : kFaults) {
    if (said == message) return meant;
  }
  return message;
}

std::vector<std::string> WordsOf(std::string_view text) {
  std::istringstream stream{std::string(text)};
  return {std::istream_iterator<std::string>(stream), {}};
}

std::string LowerCase(std::string text) {
  for (char& c : text) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return text;
}

std::size_t CharacterSize(char first) {
  const auto ones = static_cast<std::size_t>(std::countl_one(static_cast<unsigned char>(first)));
  return ones >= 2 && ones <= kLongestCharacter ? ones : 1;
}

bool ContinuesCharacter(char byte) {
  return std::countl_one(static_cast<unsigned char>(byte)) == 1;
}

std::optional<char32_t> TakeCharacter(std::string_view& text) {
  const std::string_view bytes = text.substr(0, CharacterSize(text.front()));
  const bool is_valid = utf8::is_valid(bytes.begin(), bytes.end());
  text.remove_prefix(is_valid ? bytes.size() : 1);
  if (!is_valid) return std::nullopt;
  return utf8::unchecked::peek_next(bytes.begin());
}

std::size_t EncodeUtf8(char32_t character, std::span<std::byte> into) {
  char* const start = reinterpret_cast<char*>(into.first(kLongestCharacter).data());
  return static_cast<std::size_t>(utf8::unchecked::append(character, start) - start);
}

std::string UuidDigits(std::string_view text) {
  std::string digits(Trimmed(text));
  // What stands before the last of these belongs to whoever shows it.
  const std::size_t start = digits.find_last_of("=/:");
  if (start != std::string::npos) digits.erase(0, start + 1);
  std::erase_if(digits, [](char c) { return std::string_view("\"'{} ").contains(c); });
  if (::strncasecmp(digits.c_str(), "luks-", 5) == 0) digits.erase(0, 5);
  std::erase(digits, '-');
  // LVM's have letters of both sizes.
  return IsHex(digits) ? LowerCase(std::move(digits)) : digits;
}

Result<std::string> ParseUuid(std::string_view text) {
  std::string uuid = UuidDigits(text);
  // "PARTUUID=", "/dev/disk/by-partuuid/", "ID_PART_ENTRY_UUID=": a key made from it opens nothing.
  const std::string whose = LowerCase(std::string(text.substr(0, text.find_last_of("=/:") + 1)));
  const bool is_partitions = whose.contains("part") && whose.contains("uuid");
  if (!is_partitions && uuid.size() == 32 && IsHex(uuid)) {
    for (const std::size_t dash : {8U, 13U, 18U, 23U}) uuid.insert(dash, 1, '-');
    return uuid;
  }
  return Fail(
      ErrorKind::kUsage, "bad-uuid",
      fmt::format("invalid UUID {}: {}", Printable(text, 60),
                  is_partitions
                      ? "this is a partition UUID, not the UUID of the volume in the partition"
                      : "expected 8-4-4-4-12 hexadecimal digits"),
      "get the UUID with `cryptsetup luksUUID DEVICE`");
}

std::string SwapUuid(std::string uuid) {
  const auto swap = [&](std::size_t first, std::size_t last) {
    for (; first < last; first += 2, last -= 2) {
      std::swap_ranges(&uuid[first], &uuid[first] + 2, &uuid[last]);
    }
  };
  swap(0, 6);
  swap(9, 11);
  swap(14, 16);
  return uuid;
}

}  // namespace rescue
