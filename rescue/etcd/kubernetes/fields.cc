#include "rescue/etcd/kubernetes/fields.h"

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

// The names of labels and annotations contain dots, so they cannot be part of a path.
std::string MapEntry(const json& object, std::string_view path, std::string_view name) {
  const json* const map = FindField(object, path);
  if (map == nullptr || !map->is_object()) return "";
  const auto found = map->find(name);
  return found != map->end() && found->is_string() ? found->get<std::string>() : "";
}

}  // namespace

std::string TextAt(const json& object, std::string_view path) {
  const json* const found = FindField(object, path);
  return found != nullptr && found->is_string() ? found->get<std::string>() : std::string();
}

std::span<const json> ListAt(const json& object, std::string_view path) {
  const json* const found = FindField(object, path);
  if (found == nullptr || !found->is_array()) return {};
  return found->get_ref<const json::array_t&>();
}

std::string LabelOf(const json& object, std::string_view name) {
  return MapEntry(object, "metadata.labels", name);
}

std::string AnnotationOf(const json& object, std::string_view name) {
  return MapEntry(object, "metadata.annotations", name);
}

void DropFields(json& object, std::string_view path, std::initializer_list<const char*> names) {
  json* const map = FindField(object, path);
  if (map == nullptr || !map->is_object()) return;
  for (const char* const name : names) map->erase(name);
}

std::string_view GroupIn(std::string_view api_version) {
  return api_version.substr(0, api_version.contains('/') ? api_version.find('/') : 0);
}

std::string GroupOf(const json& object) {
  return std::string(GroupIn(TextAt(object, "apiVersion")));
}

std::vector<OwnerReference> OwnersOf(const json& object) {
  std::vector<OwnerReference> owners;
  for (const json& owner : ListAt(object, "metadata.ownerReferences")) {
    const json* const controller = FindField(owner, "controller");
    owners.push_back({.api_version = TextAt(owner, "apiVersion"),
                      .kind = TextAt(owner, "kind"),
                      .name = TextAt(owner, "name"),
                      .uid = TextAt(owner, "uid"),
                      .is_controller = controller != nullptr && *controller == true});
  }
  return owners;
}

std::vector<std::string> FinalizersOf(const json& object) {
  std::vector<std::string> finalizers;
  for (const json& finalizer : ListAt(object, "metadata.finalizers")) {
    if (finalizer.is_string()) finalizers.push_back(finalizer.get<std::string>());
  }
  return finalizers;
}

std::string LastWrite(const json& object) {
  std::string last;
  for (const json& write : ListAt(object, "metadata.managedFields")) {
    last = std::max(last, TextAt(write, "time"));
  }
  return last;
}

}  // namespace rescue::kubernetes
