#include "rescue/live/undelete/api_version.h"

#include "rescue/etcd/kubernetes/object.h"

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

constexpr std::string_view kVersionsByPreference[] = {"v2", "v1", "v1beta3", "v1beta2", "v1beta1"};

// Since resource.k8s.io/v1beta2, the details of a device request are in the field `exactly`.
void NestDeviceRequests(json& object) {
  for (const char* const path : {"spec.devices.requests", "spec.spec.devices.requests"}) {
    json* const requests = FindField(object, path);
    if (requests == nullptr || !requests->is_array()) continue;
    for (json& request : *requests) {
      if (!request.is_object() || request.contains("firstAvailable")) continue;
      json nested = {{"name", TextAt(request, "name")}};
      request.erase("name");
      nested["exactly"] = std::move(request);
      request = std::move(nested);
    }
  }
}

// Versions whose fields differ from those of their successors.
constexpr std::pair<std::string_view, void (*)(json&)> kUpgrades[] = {
    {"resource.k8s.io/v1alpha3", NestDeviceRequests},
    {"resource.k8s.io/v1beta1", NestDeviceRequests}};

std::unexpected<Error> NotServed(const json& object) {
  return Fail(ErrorKind::kRefused, "version-not-served",
              fmt::format("the object is stored as {}, which the API server does not serve",
                          Printable(TextAt(object, "apiVersion"))));
}

}  // namespace

bool HasPrereleaseVersion(const json& object) {
  const std::string version = TextAt(object, "apiVersion");
  return IsBuiltIn(object) && (version.contains("alpha") || version.contains("beta"));
}

Status ConvertBuiltIn(json& object, const std::set<std::string>& served) {
  const std::string stored = TextAt(object, "apiVersion");
  if (!HasPrereleaseVersion(object) || served.contains(stored)) return {};
  json upgraded = object;
  for (const auto& [version, upgrade] : kUpgrades) {
    if (version == stored) upgrade(upgraded);
  }
  for (const std::string_view version : kVersionsByPreference) {
    const std::string candidate = fmt::format("{}/{}", GroupIn(stored), version);
    if (!served.empty() && !served.contains(candidate)) continue;
    for (json* const form : {&upgraded, &object}) {
      if (!FitsVersion(*form, candidate)) continue;
      (*form)["apiVersion"] = candidate;
      object.swap(*form);
      return {};
    }
  }
  return served.empty() ? Status() : NotServed(object);
}

Status ConvertCustomResource(json& object, const json& definition) {
  std::string chosen;
  for (const json& version : ListAt(definition, "spec.versions")) {
    const json* const is_served = FindField(version, "served");
    if (is_served == nullptr || *is_served != true) continue;
    const std::string candidate = GroupOf(object) + "/" + TextAt(version, "name");
    if (candidate == TextAt(object, "apiVersion")) return {};
    const json* const is_storage = FindField(version, "storage");
    if (chosen.empty() || (is_storage != nullptr && *is_storage == true)) chosen = candidate;
  }
  if (chosen.empty() || TextAt(definition, "spec.conversion.strategy") == "Webhook") {
    return NotServed(object);
  }
  // Without a webhook, the API server also changes nothing but this field.
  object["apiVersion"] = chosen;
  return {};
}

}  // namespace rescue::kubernetes
