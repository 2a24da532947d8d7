// Writes YAML with as much on a line as fits into 100 columns, which yaml-cpp's emitter cannot do.
#pragma once

#include "rescue/common/base/json.h"

namespace rescue::decisions {

// `document` is an object. A text that ends with a line break is written as a block.
std::string YamlText(const nlohmann::ordered_json& document);

}  // namespace rescue::decisions
