#include "rescue/rejoin/hpack.h"

namespace rescue::rejoin {
namespace {

using namespace std::string_view_literals;

// The Huffman code of appendix B is canonical, so the symbols of each code length define it. This
// table ends with the last printable ASCII character; gRPC percent-encodes all others.
constexpr std::string_view kSymbolsByLength[] = {"",
                                                 "",
                                                 "",
                                                 "",
                                                 "",
                                                 "012aceiost",
                                                 " %-./3456789=A_bdfghlmnpru",
                                                 ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz",
                                                 "&*,;XZ",
                                                 "",
                                                 "!\"()?",
                                                 "'+|",
                                                 "#>",
                                                 "\0$@[]~"sv,
                                                 "^}",
                                                 "<`{",
                                                 "",
                                                 "",
                                                 "",
                                                 "\\"};

std::optional<std::string> DecodeHuffman(std::string_view coded) {
  std::string text;
  std::size_t length = 0;
  std::uint32_t code = 0;
  std::uint32_t first = 0;  // the smallest code of this length
  for (const char byte : coded) {
    for (unsigned bit = 8; bit-- > 0;) {
      first = (first + static_cast<std::uint32_t>(kSymbolsByLength[length].size())) << 1U;
      code = (code << 1U) | ((static_cast<std::uint8_t>(byte) >> bit) & 1U);
      if (++length == std::size(kSymbolsByLength)) return std::nullopt;
      if (code - first >= kSymbolsByLength[length].size()) continue;
      text += kSymbolsByLength[length][code - first];
      length = code = first = 0;
    }
  }
  return text;
}

// Reads an integer that starts in the low `bits` of the first byte.
std::optional<std::size_t> TakeInteger(std::string_view& rest, unsigned bits) {
  if (rest.empty()) return std::nullopt;
  const std::size_t mask = (std::size_t{1} << bits) - 1;
  std::size_t value = static_cast<std::uint8_t>(rest.front()) & mask;
  rest.remove_prefix(1);
  if (value < mask) return value;
  for (unsigned shift = 0; !rest.empty() && shift < 28; shift += 7) {
    const auto byte = static_cast<std::uint8_t>(rest.front());
    rest.remove_prefix(1);
    value += std::size_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

std::optional<std::string> TakeString(std::string_view& rest) {
  const bool is_coded = !rest.empty() && static_cast<std::uint8_t>(rest.front()) >= 0x80;
  const auto size = TakeInteger(rest, 7);
  if (!size || *size > rest.size()) return std::nullopt;
  const std::string_view text = rest.substr(0, *size);
  rest.remove_prefix(*size);
  return is_coded ? DecodeHuffman(text) : std::string(text);
}

void AppendString(std::string& block, std::string_view text) {
  constexpr std::size_t kMask = 0x7f;
  block += static_cast<char>(std::min(text.size(), kMask));
  if (text.size() >= kMask) {
    std::size_t rest = text.size() - kMask;
    for (; rest > kMask; rest >>= 7U) block += static_cast<char>((rest & kMask) | 0x80U);
    block += static_cast<char>(rest);
  }
  block += text;
}

}  // namespace

void AppendHeader(std::string& block, std::string_view name, std::string_view value) {
  block += '\x10';
  AppendString(block, name);
  AppendString(block, value);
}

std::optional<http::Fields> DecodeHeaders(std::string_view block) {
  http::Fields fields;
  while (!block.empty()) {
    const auto kind = static_cast<std::uint8_t>(block.front());
    const bool is_indexed = kind >= 0x80;
    const bool is_size_update = (kind & 0xe0U) == 0x20;
    const auto index = TakeInteger(block, is_indexed       ? 7
                                          : kind >= 0x40   ? 6
                                          : is_size_update ? 5
                                                           : 4);
    if (!index) return std::nullopt;
    if (is_indexed || is_size_update) continue;
    const auto name = *index == 0 ? TakeString(block) : std::string();
    const auto value = TakeString(block);
    if (!name || !value) return std::nullopt;
    if (!name->empty()) fields[*name] = *value;
  }
  return fields;
}

}  // namespace rescue::rejoin
