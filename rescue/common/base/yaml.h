// Questions about a document that ParseDocument (json.h) reads, which is either JSON or YAML.
#pragma once

#include <cstddef>
#include <string_view>

namespace rescue {

// Returns whether the text is read as JSON: it begins with a brace or with a C comment.
bool LooksLikeJson(std::string_view text);

// Returns the line of a field ("report.disk" is in the object "report"), or 0 if there is none.
std::size_t LineOfDocumentField(std::string_view text, std::string_view field);

}  // namespace rescue
