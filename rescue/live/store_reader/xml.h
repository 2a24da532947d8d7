// The XML that stores answer with: elements and their text. Attributes mean nothing there, and
// document types are not read.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::store {

struct Element {
  std::string name;
  std::string text;        // of its own, without blanks at its ends
  std::string exact_text;  // with them: they are part of an object's key
  std::vector<Element> children;

  // The first one with this name; an empty element when there is none.
  const Element& operator[](std::string_view child) const;
};

// The root element; nothing for what is no XML, or deeper than any store's. The HTTP client limits
// the size of `text`.
std::optional<Element> ParseXml(std::string_view text);

}  // namespace rescue::store
