// Reads the JSON of an object store or of its reader, both of which are untrusted.
#pragma once

#include "rescue/common/base/json.h"

namespace rescue::store {

// The error for a response with unexpected content.
inline std::unexpected<Error> Strange() {
  return Fail(ErrorKind::kOther, "io", "read the object store's response: unexpected content",
              Offer("[check that <--store-endpoint> is the address of the object store]"));
}

// Returns what `read` makes of the document. It may throw if a value has an unexpected type.
template <typename Read>
auto ReadJson(std::string_view text, Read read) -> decltype(read(nlohmann::json())) {
  const auto document = ParseJson(text);
  if (!document) return Strange();
  try {
    return read(*document);
  } catch (const nlohmann::json::exception&) {
    return Strange();
  }
}

}  // namespace rescue::store
