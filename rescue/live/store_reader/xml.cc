#include "rescue/live/store_reader/xml.h"

#include <pugixml.hpp>

#include "rescue/common/base/text_encoding.h"

namespace rescue::store {
namespace {

// pugixml itself does not recurse, so this bounds the stack.
constexpr std::size_t kDeepest = 16;

// Adds what `node` contains to `element`. Returns false if it is nested too deeply.
bool CopyContent(pugi::xml_node node, std::size_t depth, Element& element) {
  if (depth > kDeepest) return false;
  element.name = node.name();
  for (const pugi::xml_node child : node.children()) {
    if (child.type() != pugi::node_element) {
      element.exact_text += child.value();
    } else if (!CopyContent(child, depth + 1, element.children.emplace_back())) {
      return false;
    }
  }
  element.text = Trimmed(element.exact_text);
  return true;
}

}  // namespace

const Element& Element::operator[](std::string_view child) const {
  static const Element none;
  const auto found = std::ranges::find(children, child, &Element::name);
  return found == children.end() ? none : *found;
}

std::optional<Element> ParseXml(std::string_view text) {
  // Line ends are not normalized, because a key may contain a carriage return.
  constexpr unsigned kOptions = pugi::parse_cdata | pugi::parse_escapes | pugi::parse_ws_pcdata;
  pugi::xml_document parsed;
  if (!parsed.load_buffer(text.data(), text.size(), kOptions, pugi::encoding_utf8)) {
    return std::nullopt;
  }
  Element document;
  // pugixml accepts several root elements.
  if (!CopyContent(parsed, 0, document) || document.children.size() != 1) return std::nullopt;
  return std::move(document.children.front());
}

}  // namespace rescue::store
