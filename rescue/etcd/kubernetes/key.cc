#include "rescue/etcd/kubernetes/key.h"

namespace rescue::kubernetes {
namespace {

// --etcd-prefix: its default, and OpenShift's two.
constexpr std::string_view kPrefixes[] = {"/registry/", "/kubernetes.io/", "/openshift.io/"};

// An API server renews its identity lease and its master lease every 10 seconds, and creates the
// others at its first start.
constexpr std::string_view kLandmarks[] = {"/leases/kube-system/", "/masterleases/",
                                           "/ranges/servicenodeports",
                                           "/prioritylevelconfigurations/"};

constexpr std::string_view kNotKept[] = {
    "events", "leases", "masterleases", "peerserverleases", "ranges", "compact_rev_key", "health"};

// Older than the rule by which the others are called.
constexpr std::pair<std::string_view, std::string_view> kFormerNames[] = {
    {"services/specs", "services"},
    {"services/endpoints", "endpoints"},
    {"minions", "nodes"},
    {"controllers", "replicationcontrollers"},
    {"ingress", "ingresses"}};

// Up to the next slash, which goes with it.
std::string_view Take(std::string_view& rest) {
  const std::string_view word = rest.substr(0, rest.find('/'));
  rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  return word;
}

struct KeyParts {
  std::string_view group;
  std::string_view resource;
  std::string_view space;
  std::string_view name;
};

std::optional<KeyParts> SplitKey(std::string_view key, KeyPrefix prefix) {
  const std::size_t length = PrefixIn(key, prefix).size();
  if (length == 0) return std::nullopt;
  std::string_view rest = key.substr(length);
  KeyParts found;
  for (const auto& [former, resource] : kFormerNames) {
    if (!rest.starts_with(former) || !rest.substr(former.size()).starts_with('/')) continue;
    rest.remove_prefix(former.size() + 1);
    found.resource = resource;
    break;
  }
  if (found.resource.empty()) found.resource = Take(rest);
  if (compat::Contains(kNotKept, found.resource)) return std::nullopt;
  if (found.resource.contains('.')) found.group = std::exchange(found.resource, Take(rest));
  if (rest.contains('/')) found.space = Take(rest);
  found.name = rest;
  return found.name.empty() ? std::nullopt : std::optional(found);
}

}  // namespace

std::string_view PrefixIn(std::string_view key, KeyPrefix prefix) {
  if (!prefix.empty()) return key.substr(0, key.starts_with(prefix) ? prefix.size() : 0);
  for (const std::string_view usual : kPrefixes) {
    if (key.starts_with(usual)) return usual;
  }
  return "";
}

std::string_view DetectPrefix(std::string_view key, ByteView value) {
  return AsText(value).starts_with("k8s") ? DetectPrefix(key) : "";
}

std::string_view DetectPrefix(std::string_view key) {
  for (const std::string_view landmark : kLandmarks) {
    const std::size_t at = key.find(landmark);
    if (at != std::string_view::npos) return key.substr(0, at + 1);
  }
  return "";
}

std::string Singular(std::string_view resource) {
  std::string one(resource.substr(0, resource.find('.')));
  for (const std::string_view end : {"sses", "xes", "ches", "shes"}) {
    if (one.ends_with(end)) return one.substr(0, one.size() - 2);
  }
  if (one.ends_with("ies")) return one.substr(0, one.size() - 3) + "y";
  if (one.ends_with('s') && one != "endpoints") one.pop_back();
  return one;
}

bool IsRenewedKey(std::string_view key, KeyPrefix prefix) {
  const std::size_t length = PrefixIn(key, prefix).size();
  std::string_view rest = key.substr(length);
  return length != 0 && compat::Contains(kNotKept, Take(rest));
}

bool IsObjectKey(std::string_view key, KeyPrefix prefix) {
  return SplitKey(key, prefix).has_value();
}

std::optional<ObjectKey> ParseKey(std::string_view key, KeyPrefix prefix) {
  const auto parts = SplitKey(key, prefix);
  if (!parts) return std::nullopt;
  return ObjectKey{.resource = fmt::format("{}{}{}", parts->resource,
                                           parts->group.empty() ? "" : ".", parts->group),
                   .group = std::string(parts->group),
                   .kind = Singular(parts->resource),
                   .space = std::string(parts->space),
                   .name = std::string(parts->name)};
}

}  // namespace rescue::kubernetes
