#include "rescue/live/undelete/rules.h"

#include "rescue/common/base/text_encoding.h"
#include "rescue/etcd/kubernetes/object.h"
#include "rescue/live/undelete/helm.h"

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

// In the tables, this stands for every kind that a CustomResourceDefinition defines. Other names
// match built-in kinds only: a custom resource may also be called Service or Job.
constexpr std::string_view kCustom = "*";

std::string RuleName(const json& object) {
  return IsBuiltIn(object) ? TextAt(object, "kind") : std::string(kCustom);
}

// ---- Order of creation ----

constexpr int kWorkloadRank = 50;  // also of built-in kinds without a row
// Owned custom resources take the ranks just below, so that each comes before its owners.
constexpr std::size_t kOwnedRanks = 20;
constexpr std::pair<std::string_view, int> kRanks[] = {
    {"Namespace", 0},
    // Directly after the namespace, because a controller races to create the default one.
    {"ServiceAccount", 1},
    {"CustomResourceDefinition", 2},
    {"PriorityClass", 3},
    {"RuntimeClass", 3},
    {"StorageClass", 3},
    {"VolumeAttributesClass", 3},
    // State.
    {"PersistentVolume", 10},
    {"Secret", 11},
    {"ConfigMap", 12},
    {"PersistentVolumeClaim", 13},
    {"Endpoints", 14},
    // Pods need these when they start.
    {"Role", 20},
    {"ClusterRole", 20},
    {"RoleBinding", 21},
    {"ClusterRoleBinding", 21},
    {"NetworkPolicy", 22},
    {"Service", 23},
    {kCustom, 60},
    // These modify or reject objects that are created after them.
    {"LimitRange", 80},
    {"ResourceQuota", 80},
    {"ValidatingAdmissionPolicyBinding", 80},
    {"MutatingAdmissionPolicyBinding", 80},
    // These fail until their servers run.
    {"APIService", 90},
    {"ValidatingWebhookConfiguration", 90},
    {"MutatingWebhookConfiguration", 90},
};

constexpr std::string_view kStateResources[] = {"persistentvolumes", "persistentvolumeclaims",
                                                "secrets", "configmaps"};

// ---- Objects that are left out ----

constexpr std::string_view kSystemAnnotations[] = {"control-plane.alpha.kubernetes.io/",
                                                   "deployment.kubernetes.io/",
                                                   "deprecated.daemonset.template.",
                                                   "endpoints.kubernetes.io/",
                                                   "kubectl.kubernetes.io/",
                                                   "kubernetes.io/description",
                                                   "kubernetes.io/service-account.uid",
                                                   "openshift.io/internal-registry-pull-secret-ref",
                                                   "pv.kubernetes.io/",
                                                   "volume.beta.kubernetes.io/storage-provisioner",
                                                   "volume.kubernetes.io/"};

// Objects that controllers create in every namespace.
constexpr std::pair<std::string_view, std::string_view> kDefaultObjects[] = {
    {"serviceaccount", "default"},
    {"configmap", "kube-root-ca.crt"},
    {"configmap", "openshift-service-ca.crt"}};

// Custom resources that run once record their end in one of these fields (Tekton and Kubeflow,
// Argo Workflows, Velero, CloudNativePG).
constexpr std::string_view kCompletionFields[] = {"status.completionTime", "status.finishedAt",
                                                  "status.completionTimestamp", "status.stoppedAt"};
// For other kinds, the phase "Succeeded" can mean that a service is up.
constexpr std::string_view kOneTimeKindSuffixes[] = {"Backup",  "Job", "Migration", "Restore",
                                                     "Request", "Run", "Task",      "Workflow"};

bool IsOneOf(std::string_view word, std::initializer_list<std::string_view> words) {
  return compat::Contains(words, word);
}

bool HasCondition(const json& object, std::initializer_list<std::string_view> types) {
  return std::ranges::any_of(ListAt(object, "status.conditions"), [&](const json& condition) {
    return IsOneOf(TextAt(condition, "type"), types) && TextAt(condition, "status") == "True";
  });
}

bool Always(const json&) { return true; }
bool Never(const json&) { return false; }

bool HasController(const json& object) {
  return std::ranges::any_of(OwnersOf(object), &OwnerReference::is_controller);
}

bool IsFinishedPod(const json& pod) {
  return IsOneOf(TextAt(pod, "status.phase"), {"Succeeded", "Failed"});
}

bool IsFinishedJob(const json& job) {
  return HasCondition(job, {"Complete", "Failed", "SuccessCriteriaMet", "FailureTarget"});
}

bool IsFinishedCustomResource(const json& object) {
  const auto is_set = [&](std::string_view path) { return !TextAt(object, path).empty(); };
  if (std::ranges::any_of(kCompletionFields, is_set)) return true;
  const std::string kind = TextAt(object, "kind");
  const auto is_suffix = [&](std::string_view suffix) { return kind.ends_with(suffix); };
  const std::initializer_list<std::string_view> ends = {"Succeeded", "Complete", "Completed",
                                                        "Failed"};
  return std::ranges::any_of(kOneTimeKindSuffixes, is_suffix) &&
         (IsOneOf(TextAt(object, "status.phase"), ends) || HasCondition(object, ends));
}

// A hook may have been deleted while it ran, so its status does not matter.
bool IsHook(const json& object) {
  return !AnnotationOf(object, "helm.sh/hook").empty() ||
         !AnnotationOf(object, "argocd.argoproj.io/hook").empty();
}

bool IsDefaultObject(const json& object) {
  const std::string kind = LowerCase(TextAt(object, "kind"));
  const std::string name = TextAt(object, "metadata.name");
  return compat::Contains(kDefaultObjects,
                          std::pair<std::string_view, std::string_view>(kind, name));
}

bool IsManagedEndpoints(const json& endpoints) {
  return ListAt(endpoints, "subsets").empty() ||
         !LabelOf(endpoints, "endpoints.kubernetes.io/managed-by").empty() ||
         !AnnotationOf(endpoints, "endpoints.kubernetes.io/last-change-trigger-time").empty();
}

bool IsUnchangedDefault(const json& object) {
  return IsDefaultObject(object) && AddedSettings(object).empty();
}

bool IsUnchangedEndpoints(const json& endpoints) {
  return IsManagedEndpoints(endpoints) && AddedSettings(endpoints).empty();
}

bool IsLocalApiService(const json& service) { return TextAt(service, "spec.service.name").empty(); }

bool IsOwnedByPod(const json& object) {
  return compat::Contains(OwnersOf(object), "Pod", &OwnerReference::kind);
}

// An ephemeral volume's claim is called POD-VOLUME. A StatefulSet's claim, TEMPLATE-POD, is also
// owned by its pod during a scale-down, but it holds data.
bool IsEphemeralClaim(const json& claim) {
  return std::ranges::any_of(OwnersOf(claim), [&](const OwnerReference& owner) {
    return owner.kind == "Pod" && TextAt(claim, "metadata.name").starts_with(owner.name + "-");
  });
}

// A provisioner deletes the storage of a released volume first, and then the object. A volume that
// was deleted in any other phase was deleted by hand.
bool WasReclaimed(const json& volume) {
  return TextAt(volume, "spec.persistentVolumeReclaimPolicy") == "Delete" &&
         TextAt(volume, "status.phase") == "Released";
}

bool IsBootstrapToken(const json& secret) {
  return TextAt(secret, "type") == "bootstrap.kubernetes.io/token";
}

struct OmissionRule {
  std::string_view kind;
  bool (*applies)(const json& object);
  const Omission* omission;
  bool applies_without_value = false;  // it is true of nearly all objects of the kind
};

// The first matching row wins.
constexpr OmissionRule kOmissionRules[] = {
    {"Pod", IsFinishedPod, &kFinished},
    {"Job", IsFinishedJob, &kFinished},
    {kCustom, IsFinishedCustomResource, &kFinished},
    {"Pod", IsHook, &kHook},
    {"Job", IsHook, &kHook},
    {"Node", Always, &kNode, true},
    {"PersistentVolume", WasReclaimed, &kStorageDeleted},
    {"CertificateSigningRequest", Always, &kCredential, true},
    {"PodCertificateRequest", Always, &kCredential, true},
    {"Secret", IsBootstrapToken, &kCredential},
    {"Secret", IsSupersededRelease, &kOldRelease},
    {"ConfigMap", IsSupersededRelease, &kOldRelease},
    {"Pod", HasController, &kRecreated, true},
    {"ReplicaSet", HasController, &kRecreated, true},
    {"Job", HasController, &kRecreated},
    {"Job", Never, &kProbablyFinished, true},
    {"EndpointSlice", HasController, &kRecreated, true},
    {"Endpoints", IsUnchangedEndpoints, &kRecreated},
    {"ServiceAccount", IsUnchangedDefault, &kRecreated},
    {"ConfigMap", IsUnchangedDefault, &kRecreated},
    {"APIService", IsLocalApiService, &kRecreated},
    {"PersistentVolumeClaim", IsEphemeralClaim, &kRecreated},
    {"Secret", IsOwnedByPod, &kOwnerLeftOut},
    {"ConfigMap", IsOwnedByPod, &kOwnerLeftOut},
    {"ControllerRevision", Always, &kRecreated, true},
    {"CSINode", Always, &kRecreated, true},
    {"CSIStorageCapacity", Always, &kRecreated, true},
    {"Event", Always, &kRecreated, true},
    {"IPAddress", Always, &kRecreated, true},
    {"Lease", Always, &kRecreated, true},
    {"LeaseCandidate", Always, &kRecreated, true},
    {"RangeAllocation", Always, &kRecreated, true},
    {"ResourceSlice", Always, &kRecreated, true},
    {"VolumeAttachment", Always, &kRecreated, true},
};

// ---- Warnings ----

bool IsLoadBalancer(const json& service) { return TextAt(service, "spec.type") == "LoadBalancer"; }

struct WarningRule {
  std::string_view kind;
  bool (*applies)(const json& object);
  std::string_view text;
};

constexpr std::string_view kGrantsAccess =
    "restored role bindings grant access again: check that none of them was revoked on purpose";
constexpr WarningRule kWarningRules[] = {
    {"Service", IsLoadBalancer, "load balancers get new addresses"},
    {"RoleBinding", Always, kGrantsAccess},
    {"ClusterRoleBinding", Always, kGrantsAccess},
    {"Job", Always, "restored Jobs that had not finished start again from the beginning"},
    {kCustom, Always,
     "when custom resources are restored, their operators may create new external resources, such "
     "as databases"},
};

}  // namespace

const Omission* FindOmission(const json& object) {
  const std::string kind = RuleName(object);
  for (const OmissionRule& rule : kOmissionRules) {
    if (rule.kind == kind && rule.applies(object)) return rule.omission;
  }
  return nullptr;
}

const Omission* FindOmission(const ObjectKey& key) {
  if (!key.group.empty()) return nullptr;
  if (key.kind == "configmap" && key.name == "kube-root-ca.crt") return &kRecreated;
  for (const OmissionRule& rule : kOmissionRules) {
    if (rule.applies_without_value && LowerCase(std::string(rule.kind)) == key.kind) {
      return rule.omission;
    }
  }
  return nullptr;
}

bool HoldsState(const ObjectKey& key) { return compat::Contains(kStateResources, key.resource); }

bool WouldReplace(const json& object, const ObjectKey& state) {
  if (TextAt(object, "metadata.namespace") != state.space || IsReleaseRecordName(state.name))
    return false;
  const bool is_claim = state.resource == "persistentvolumeclaims";
  // Without the value of a Secret or claim its owner is unknown, so any operator may be it.
  if (!IsBuiltIn(object)) return is_claim || state.resource == "secrets";
  return is_claim &&
         std::ranges::any_of(ListAt(object, "spec.volumeClaimTemplates"), [&](const json& claim) {
           return state.name.starts_with(fmt::format("{}-{}-", TextAt(claim, "metadata.name"),
                                                     TextAt(object, "metadata.name")));
         });
}

int RankOf(const json& object, std::size_t owners) {
  const std::string name = RuleName(object);
  if (name == kCustom && owners > 0)
    return kWorkloadRank - static_cast<int>(std::min(owners, kOwnedRanks));
  for (const auto& [kind, rank] : kRanks) {
    if (kind == name) return rank;
  }
  return kWorkloadRank;
}

std::string_view WarningFor(const json& object) {
  const std::string kind = RuleName(object);
  for (const WarningRule& rule : kWarningRules) {
    if (rule.kind == kind && rule.applies(object)) return rule.text;
  }
  return "";
}

json AddedSettings(const json& object) {
  json patch = json::object();
  const std::string kind = RuleName(object);
  const bool is_endpoints = kind == "Endpoints" && IsManagedEndpoints(object);
  if (kind == kCustom || !(is_endpoints || IsDefaultObject(object))) return patch;
  const json* const annotations = FindField(object, "metadata.annotations");
  if (annotations != nullptr && annotations->is_object()) {
    for (const auto& [name, value] : annotations->items()) {
      if (!IsSystemAnnotation(name)) patch["metadata"]["annotations"][name] = value;
    }
  }
  // The labels of Endpoints are copies of those of their Service.
  const json* const labels = FindField(object, "metadata.labels");
  if (!is_endpoints && labels != nullptr && !labels->empty()) patch["metadata"]["labels"] = *labels;
  for (const char* const field : {"imagePullSecrets", "automountServiceAccountToken"}) {
    if (object.contains(field)) patch[field] = object[field];
  }
  for (const json& secret : ListAt(object, "secrets")) {
    if (!TextAt(secret, "name").starts_with("default-token-")) patch["secrets"].push_back(secret);
  }
  return patch;
}

bool IsSystemAnnotation(std::string_view name) {
  return std::ranges::any_of(kSystemAnnotations,
                             [&](std::string_view prefix) { return name.starts_with(prefix); });
}

}  // namespace rescue::kubernetes
