#include "rescue/live/undelete/live_objects.h"

#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/kubernetes/object.h"
#include "rescue/live/undelete/api_version.h"

namespace rescue::undelete {

using kubernetes::TextAt;
using nlohmann::json;

std::string LiveObjects::DependencyOf(std::string_view key, const json& object) const {
  const kubernetes::ObjectKey name = *kubernetes::ParseKey(key, deleted_.prefix());
  if (name.resource == kVolumes) {
    return deleted_.KeyOf(
        key, fmt::format("{}/{}/{}", kClaims, TextAt(object, "spec.claimRef.namespace"),
                         TextAt(object, "spec.claimRef.name")));
  }
  if (kubernetes::IsBuiltIn(object)) return "";
  return deleted_.KeyOf(key, "apiextensions.k8s.io/customresourcedefinitions/" + name.resource);
}

void LiveObjects::Require(std::string_view key, const json& object) {
  const std::string dependency = DependencyOf(key, object);
  if (!dependency.empty() && deleted_.values().HistoryOf(dependency) == nullptr)
    required_.insert(dependency);
  if (kubernetes::HasPrereleaseVersion(object)) {
    api_services_ = deleted_.KeyOf(key, "apiregistration.k8s.io/apiservices/");
  }
}

Status LiveObjects::Read() {
  if (required_.empty() && api_services_.empty()) return {};
  const auto is_api_service = [&](std::string_view key) {
    return !api_services_.empty() && key.starts_with(api_services_);
  };
  auto stored = ReadCurrentValues(
      deleted_.source().data, etcd::kBackendPath,
      [&](std::string_view key) { return required_.contains(key) || is_api_service(key); });
  // With a corrupt database, the values from the WAL can still be restored.
  if (!stored)
    return stored.error().kind == ErrorKind::kDataDamaged ? Status() : Fail(stored.error());
  stored_ = *std::move(stored);
  for (const auto& [key, copy] : stored_) {
    if (!is_api_service(key)) continue;
    const std::string name = key.substr(api_services_.size());  // VERSION.GROUP
    const std::size_t dot = name.find('.');
    if (dot != std::string::npos) served_.insert(name.substr(dot + 1) + "/" + name.substr(0, dot));
  }
  return {};
}

std::optional<json> LiveObjects::Get(const std::string& key) const {
  const auto stored = stored_.find(key);
  if (stored == stored_.end()) return deleted_.LoadCurrent(key);
  auto object = OpenObject(deleted_.keys(), key, stored->second.value);
  return object ? std::optional<json>(std::in_place, *std::move(object)) : std::nullopt;
}

Status LiveObjects::Convert(std::string_view key, json& object) const {
  if (kubernetes::IsBuiltIn(object)) return kubernetes::ConvertBuiltIn(object, served_);
  const auto definition = Get(DependencyOf(key, object));
  return definition ? kubernetes::ConvertCustomResource(object, *definition) : Status();
}

std::string LiveObjects::ClaimUidOf(std::string_view key, const json& volume) const {
  const auto claim = Get(DependencyOf(key, volume));
  const bool is_bound = claim &&
                        TextAt(*claim, "spec.volumeName") == TextAt(volume, "metadata.name") &&
                        TextAt(*claim, "metadata.deletionTimestamp").empty();
  return is_bound ? TextAt(*claim, "metadata.uid") : "";
}

}  // namespace rescue::undelete
