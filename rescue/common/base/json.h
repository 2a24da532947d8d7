// JSON that others wrote, and that others read.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"

namespace rescue {

// One document, within bounds, and without a field that is there twice, of which one reader would
// see the first and another the last. No document of ours goes deeper; what does would only make
// recursive programs fall. Errors: kUsage "bad-json"; the message starts with the place ("line 3,
// column 7: ..."), and quotes nothing but a field's name.
inline constexpr std::size_t kDeepestJson = 32;
Result<nlohmann::json> ParseJson(std::string_view text, std::size_t max_depth = kDeepestJson,
                                 std::size_t max_values = std::numeric_limits<std::size_t>::max());

// The same for YAML, too: what begins with a brace is JSON. In YAML, a text without quotes that is a
// whole number, true or false is that; everything else is a text. Errors: also kUsage "bad-yaml".
Result<nlohmann::json> ParseDocument(std::string_view text);

// Where a field of a document that ParseJson takes stands ("report.disk" is in the object "report");
// 0: there is none.
std::size_t LineOfField(std::string_view text, std::string_view field);

// The first line with letters of another encoding, which would be another text; 0: none.
std::size_t LineNotInUtf8(std::string_view text);

// The value at this place, a JSON pointer ("/plan/name"). One that is missing or has another type
// reads as null, empty or 0.
const nlohmann::json& ValueAt(const nlohmann::json& document, std::string_view place);
std::string TextAt(const nlohmann::json& document, const std::string& place);
std::vector<std::string> TextsAt(const nlohmann::json& document, std::string_view place);
std::uint64_t NumberAt(const nlohmann::json& document, std::string_view place);

nlohmann::json ToJson(const Error& error);

// Returns an array with what `make` returns for each element of `range`.
nlohmann::json JsonList(const auto& range, const auto& make) {
  nlohmann::json list = nlohmann::json::array();
  for (const auto& one : range) list.push_back(make(one));
  return list;
}

// On several lines. Names come from disks: what is not UTF-8 is replaced, never thrown.
std::string JsonText(const nlohmann::json& document);

}  // namespace rescue
