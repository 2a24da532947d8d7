// Named text values: HTTP headers, a query, a form, or the fields of a credential.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

using Fields = std::map<std::string, std::string>;

// Returns `otherwise` if the field is missing or empty.
std::string ValueIn(const Fields& fields, const std::string& name, std::string_view otherwise = {});

}  // namespace rescue
