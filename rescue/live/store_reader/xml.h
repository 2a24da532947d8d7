// The XML that stores answer with: elements and their text. Attributes mean nothing there, and
// document types are not read.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::store {

struct Element {
  std::string name;
  std::string text;        // its own, without leading or trailing white space
  std::string exact_text;  // with it, because it is part of an object's key
  std::vector<Element> children;

  // The first one with this name; an empty element when there is none.
  const Element& operator[](std::string_view child) const;
};

// Returns the root element, or nullopt if `text` is not valid XML or is nested too deeply. The HTTP
// client limits the size of `text`.
std::optional<Element> ParseXml(std::string_view text);

}  // namespace rescue::store
