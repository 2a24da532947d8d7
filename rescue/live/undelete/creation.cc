#include "rescue/live/undelete/creation.h"

#include "rescue/etcd/kubernetes/object.h"

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

// Its selector and labels have the uid of the job that it was.
void MendJob(json& job) {
  const json* const chosen = FindField(job, "spec.manualSelector");
  if (chosen != nullptr && *chosen == true) return;
  DropFields(job, "spec", {"selector"});
  for (const char* const labels : {"metadata.labels", "spec.template.metadata.labels"}) {
    DropFields(job, labels, {"controller-uid", "batch.kubernetes.io/controller-uid"});
  }
}

// Else it would be lost: it says that it is bound, and its volume knows only the former one.
void MendClaim(json& claim) {
  DropFields(claim, "metadata.annotations",
             {"pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller"});
}

void MendVolume(json& volume) { DropFields(volume, "spec.claimRef", {"uid", "resourceVersion"}); }

// Controllers fill it again; one for another uid they delete.
void MendSecret(json& secret) {
  if (TextAt(secret, "type") != "kubernetes.io/service-account-token") return;
  DropFields(secret, "metadata.annotations", {"kubernetes.io/service-account.uid"});
  secret.erase("data");
}

// Only a running pod can be given some.
void MendPod(json& pod) { DropFields(pod, "spec", {"ephemeralContainers"}); }

// They are stored as v1beta1, which no API server takes any more: what is common to all versions
// moves into each.
void MendDefinition(json& definition) {
  json* const spec = FindField(definition, "spec");
  if (definition["apiVersion"] != "apiextensions.k8s.io/v1beta1" || spec == nullptr ||
      !spec->is_object()) {
    return;
  }
  definition["apiVersion"] = "apiextensions.k8s.io/v1";
  json common = json::object();
  for (const auto& [before, now] :
       {std::pair{"validation", "schema"}, std::pair{"subresources", "subresources"},
        std::pair{"additionalPrinterColumns", "additionalPrinterColumns"},
        std::pair{"selectableFields", "selectableFields"}}) {
    if (spec->contains(before)) common[now] = std::move((*spec)[before]);
    spec->erase(before);
  }
  json& versions = (*spec)["versions"];
  if (!versions.is_array() || versions.empty()) {
    versions = {{{"name", TextAt(*spec, "version")}, {"served", true}, {"storage", true}}};
  }
  spec->erase("version");
  for (json& version : versions) {
    if (!version.is_object()) continue;
    for (const auto& [name, value] : common.items()) {
      if (!version.contains(name)) version[name] = value;
    }
    json* const columns = FindField(version, "additionalPrinterColumns");
    if (columns == nullptr) continue;
    for (json& column : *columns) {
      if (!column.is_object() || !column.contains("JSONPath")) continue;
      column["jsonPath"] = std::move(column["JSONPath"]);
      column.erase("JSONPath");
    }
  }
  json* const conversion = FindField(*spec, "conversion");
  if (conversion == nullptr || !conversion->is_object()) return;
  json webhook = json::object();
  for (const auto& [before, now] :
       {std::pair{"webhookClientConfig", "clientConfig"},
        std::pair{"conversionReviewVersions", "conversionReviewVersions"}}) {
    if (conversion->contains(before)) webhook[now] = std::move((*conversion)[before]);
    conversion->erase(before);
  }
  if (TextAt(*conversion, "strategy") == "Webhook") (*conversion)["webhook"] = std::move(webhook);
}

// APIServices are also stored as v1beta1, which has the same fields as v1.
void UpgradeApiService(json& service) { service["apiVersion"] = "apiregistration.k8s.io/v1"; }

constexpr std::pair<std::string_view, void (*)(json&)> kChangesByKind[] = {
    {"APIService", UpgradeApiService},
    {"CustomResourceDefinition", MendDefinition},
    {"Job", MendJob},
    {"PersistentVolume", MendVolume},
    {"PersistentVolumeClaim", MendClaim},
    {"Pod", MendPod},
    {"Secret", MendSecret},
};

void DropServerFields(json& object) {
  DropFields(object, "metadata",
             {"selfLink", "uid", "resourceVersion", "generation", "creationTimestamp",
              "deletionTimestamp", "deletionGracePeriodSeconds", "managedFields", "clusterName"});
  // A custom resource without the status subresource keeps its status.
  if (IsBuiltIn(object)) object.erase("status");
}

}  // namespace

void MakeNew(json& object, const OwnerUid& uid_of) {
  DropServerFields(object);
  json* const references = FindField(object, "metadata.ownerReferences");
  if (references != nullptr && references->is_array()) {
    json kept = json::array();
    const auto owners = OwnersOf(object);
    for (std::size_t i = 0; i < owners.size(); ++i) {
      const auto uid = uid_of(owners[i]);
      if (!uid || !(*references)[i].is_object()) continue;
      kept.push_back((*references)[i]);
      kept.back()["uid"] = *uid;
    }
    *references = std::move(kept);
    if (references->empty()) DropFields(object, "metadata", {"ownerReferences"});
  }
  json* const finalizers = FindField(object, "metadata.finalizers");
  if (finalizers != nullptr && finalizers->is_array()) {
    // How it was to be deleted.
    std::erase_if(*finalizers->get_ptr<json::array_t*>(),
                  [](const json& it) { return it == "foregroundDeletion" || it == "orphan"; });
    if (finalizers->empty()) DropFields(object, "metadata", {"finalizers"});
  }
  if (!IsBuiltIn(object)) return;
  for (const auto& [kind, change] : kChangesByKind) {
    if (kind == TextAt(object, "kind")) change(object);
  }
}

void MakeReplacement(json& object, const json* current) {
  DropServerFields(object);
  if (IsBuiltIn(object) && object["kind"] == "CustomResourceDefinition") MendDefinition(object);
  if (IsBuiltIn(object) && object["kind"] == "APIService") UpgradeApiService(object);
  if (current == nullptr) return;
  for (const std::string name : {"ownerReferences", "finalizers"}) {
    object["metadata"].erase(name);
    const json* const value = FindField(*current, "metadata." + name);
    if (value != nullptr) object["metadata"][name] = *value;
  }
}

}  // namespace rescue::kubernetes
