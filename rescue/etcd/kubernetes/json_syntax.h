// Checks the syntax of JSON as an API server does, which accepts any bytes above ASCII in a string.
// nlohmann::json::accept rejects those, and copies each string, which is too slow for a whole
// database.
#pragma once

#include <string_view>

namespace rescue::kubernetes {

bool HasJsonSyntax(std::string_view text);

}  // namespace rescue::kubernetes
