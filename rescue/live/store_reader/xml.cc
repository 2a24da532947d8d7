#include "rescue/live/store_reader/xml.h"

#include <charconv>

#include "rescue/common/base/text_encoding.h"

namespace rescue::store {
namespace {

constexpr std::size_t kDeepest = 16;

// "&amp;", "&#38;" and "&#x26;" are one character each; what is none of these stays as it is.
void AppendText(std::string_view text, std::string& to) {
  static constexpr std::pair<std::string_view, char> kNamed[] = {
      {"lt", '<'}, {"gt", '>'}, {"amp", '&'}, {"quot", '"'}, {"apos", '\''}};
  while (!text.empty()) {
    const std::size_t plain = std::min(text.find('&'), text.size());
    to += text.substr(0, plain);
    text.remove_prefix(plain);
    const std::size_t end = text.substr(0, 12).find(';');
    if (end == std::string_view::npos) {
      if (!text.empty()) to += '&';
      text.remove_prefix(std::min<std::size_t>(1, text.size()));
      continue;
    }
    const std::string_view name = text.substr(1, end - 1);
    const auto* const known =
        std::ranges::find(kNamed, name, &std::pair<std::string_view, char>::first);
    std::uint32_t point = 0;
    const bool hex = name.starts_with("#x");
    const std::string_view digits = name.substr(std::min<std::size_t>(hex ? 2 : 1, name.size()));
    if (known != std::end(kNamed)) {
      to += known->second;
    } else if (name.starts_with('#') &&
               std::from_chars(digits.data(), digits.data() + digits.size(), point, hex ? 16 : 10)
                       .ec == std::errc() &&
               point < 0x110000) {
      std::array<std::byte, kLongestCharacter> bytes{};
      to += AsText(ByteView(bytes).first(EncodeUtf8(point, bytes)));
    } else {
      to += text.substr(0, end + 1);
    }
    text.remove_prefix(end + 1);
  }
}

}  // namespace

const Element& Element::operator[](std::string_view child) const {
  static const Element none;
  const auto found = std::ranges::find(children, child, &Element::name);
  return found == children.end() ? none : *found;
}

std::optional<Element> ParseXml(std::string_view text) {
  Element document;
  std::vector<Element*> open = {
      &document};  // from the outermost one; only the last one's children grow
  const auto skip = [&](std::string_view end) {
    text.remove_prefix(std::min(text.find(end), text.size() - end.size()) + end.size());
  };
  while (true) {
    const std::size_t tag = std::min(text.find('<'), text.size());
    AppendText(text.substr(0, tag), open.back()->text);
    text.remove_prefix(tag);
    if (text.empty()) break;
    const std::size_t end = text.find('>');
    if (end == std::string_view::npos) return std::nullopt;
    if (text.starts_with("<![CDATA[")) {
      const std::size_t close = text.find("]]>");
      if (close == std::string_view::npos) return std::nullopt;
      open.back()->text += text.substr(9, close - 9);
      skip("]]>");
    } else if (text.starts_with("<!--")) {
      skip("-->");
    } else if (text.starts_with("<?") || text.starts_with("<!")) {
      skip(">");
    } else if (text.starts_with("</")) {
      if (open.size() == 1) return std::nullopt;
      open.back()->text = std::string(Trimmed(open.back()->text));
      open.pop_back();
      skip(">");
    } else {
      if (open.size() > kDeepest) return std::nullopt;
      std::string_view inside = text.substr(1, end - 1);
      const bool empty = inside.ends_with('/');
      if (empty) inside.remove_suffix(1);
      Element& element = open.back()->children.emplace_back();
      element.name = inside.substr(0, inside.find_first_of(" \t\r\n"));
      if (element.name.empty() || element.name.find_first_of("/<") != std::string::npos) {
        return std::nullopt;
      }
      if (!empty) open.push_back(&element);
      skip(">");
    }
  }
  if (open.size() != 1 || document.children.size() != 1) return std::nullopt;
  return std::move(document.children.front());
}

}  // namespace rescue::store
