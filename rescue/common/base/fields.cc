#include "rescue/common/base/fields.h"

namespace rescue {

std::string ValueIn(const Fields& fields, const std::string& name, std::string_view otherwise) {
  const auto found = fields.find(name);
  return found == fields.end() || found->second.empty() ? std::string(otherwise) : found->second;
}

}  // namespace rescue
