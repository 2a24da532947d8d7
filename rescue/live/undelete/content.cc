#include "rescue/live/undelete/content.h"

#include "rescue/live/undelete/creation.h"
#include "rescue/live/undelete/rules.h"

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

constexpr int kMaxPathLength = 4;

json ContentOf(json object) {
  MakeNew(object, [](const OwnerReference&) { return std::nullopt; });
  DropFields(object, "", {"apiVersion", "status"});
  DropFields(object, "metadata", {"finalizers"});
  json* const annotations = FindField(object, "metadata.annotations");
  if (annotations != nullptr && annotations->is_object()) {
    std::erase_if(annotations->get_ref<json::object_t&>(),
                  [](const auto& annotation) { return IsSystemAnnotation(annotation.first); });
    if (annotations->empty()) DropFields(object, "metadata", {"annotations"});
  }
  return object;
}

void CollectChanges(const json& before, const json& after, const std::string& path, int depth,
                    std::vector<std::string>& changes) {
  if (before == after) return;
  const auto is_map = [](const json& value) { return value.is_object() || value.is_null(); };
  if (depth == kMaxPathLength || !is_map(before) || !is_map(after)) return changes.push_back(path);
  std::set<std::string> names;
  for (const json* const map : {&before, &after}) {
    for (const auto& field : map->items()) names.insert(field.key());
  }
  if (names.empty()) changes.push_back(path);
  const json absent;
  for (const std::string& name : names) {
    CollectChanges(before.contains(name) ? before[name] : absent,
                   after.contains(name) ? after[name] : absent,
                   path.empty() ? name : fmt::format("{}.{}", path, name), depth + 1, changes);
  }
}

bool IsSubset(const json& part, const json& whole) {
  if (!part.is_object()) return part == whole;
  return std::ranges::all_of(part.get_ref<const json::object_t&>(), [&](const auto& field) {
    return whole.contains(field.first) && IsSubset(field.second, whole[field.first]);
  });
}

}  // namespace

std::vector<std::string> ChangedFields(const json& before, const json& after) {
  std::vector<std::string> changes;
  CollectChanges(ContentOf(before), ContentOf(after), "", 0, changes);
  return changes;
}

bool HasContentOf(const json& recreated, const json& deleted) {
  const json settings = AddedSettings(deleted);
  if (!settings.empty()) return IsSubset(settings, recreated);
  json before = ContentOf(deleted);
  json after = ContentOf(recreated);
  if (!IsSubset(before["metadata"], after["metadata"])) return false;
  before.erase("metadata");
  after.erase("metadata");
  return before == after;
}

}  // namespace rescue::kubernetes
