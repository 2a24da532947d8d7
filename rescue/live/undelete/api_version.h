// Converts an object from the API version in which it was stored to one that the API server serves.
// For example, Kubernetes 1.34 stores a DeviceClass as v1beta2 and serves only v1.
#pragma once

#include "rescue/etcd/kubernetes/fields.h"

namespace rescue::kubernetes {

// Returns whether a built-in object is stored in an alpha or beta version.
bool HasPrereleaseVersion(const nlohmann::json& object);

// Converts a built-in object. `served` has the apiVersions for which the cluster has an APIService.
// If it is empty, the most stable version is assumed to be served. Error: "version-not-served".
Status ConvertBuiltIn(nlohmann::json& object, const std::set<std::string>& served);

// Converts a custom resource, given its CustomResourceDefinition. Error: "version-not-served", also
// if only the conversion webhook could do it.
Status ConvertCustomResource(nlohmann::json& object, const nlohmann::json& definition);

}  // namespace rescue::kubernetes
