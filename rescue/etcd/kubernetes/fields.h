// Access to the fields of a decoded object. Objects are untrusted, so a field of an unexpected type
// is treated as absent.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"

namespace rescue::kubernetes {

// Returns the value at a dotted path such as "metadata.labels", or null.
template <typename Json>
Json* FindField(Json& object, std::string_view path) {
  Json* at = &object;
  while (!path.empty()) {
    const std::string_view name = path.substr(0, path.find('.'));
    path.remove_prefix(std::min(name.size() + 1, path.size()));
    if (!at->is_object()) return nullptr;
    const auto found = at->find(name);
    if (found == at->end()) return nullptr;
    at = &*found;
  }
  return at;
}

// These return "", or an empty list, for an absent field.
std::string TextAt(const nlohmann::json& object, std::string_view path);
std::span<const nlohmann::json> ListAt(const nlohmann::json& object, std::string_view path);
std::string LabelOf(const nlohmann::json& object, std::string_view name);
std::string AnnotationOf(const nlohmann::json& object, std::string_view name);

// Removes fields from the map at `path`.
void DropFields(nlohmann::json& object, std::string_view path,
                std::initializer_list<const char*> names);

// Returns the API group in an apiVersion: "apps" for "apps/v1", and "" for "v1".
std::string_view GroupIn(std::string_view api_version);
std::string GroupOf(const nlohmann::json& object);

struct OwnerReference {
  std::string api_version;
  std::string kind;
  std::string name;
  std::string uid;
  bool is_controller = false;
};
std::vector<OwnerReference> OwnersOf(const nlohmann::json& object);
std::vector<std::string> FinalizersOf(const nlohmann::json& object);

// Returns the time of the last write according to managedFields, or "".
std::string LastWrite(const nlohmann::json& object);

}  // namespace rescue::kubernetes
