#include "rescue/kubernetes/key.h"

namespace rescue::kubernetes {
namespace {

// --etcd-prefix: its default, and OpenShift's two.
constexpr std::string_view kPrefixes[] = {"/registry/", "/kubernetes.io/", "/openshift.io/"};

constexpr std::string_view kNotKept[] = {
    "events", "leases", "masterleases", "peerserverleases", "ranges", "compact_rev_key", "health"};

// Older than the rule by which the others are called.
constexpr std::pair<std::string_view, std::string_view> kFormerNames[] = {
    {"services/specs", "services"},
    {"services/endpoints", "endpoints"},
    {"minions", "nodes"},
    {"controllers", "replicationcontrollers"},
    {"ingress", "ingresses"}};

std::string Singular(std::string_view resource) {
  std::string one(resource.substr(0, resource.find('.')));
  for (const std::string_view end : {"sses", "xes", "ches", "shes"}) {
    if (one.ends_with(end)) return one.substr(0, one.size() - 2);
  }
  if (one.ends_with("ies")) return one.substr(0, one.size() - 3) + "y";
  if (one.ends_with('s') && one != "endpoints") one.pop_back();
  return one;
}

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

std::optional<KeyParts> SplitKey(std::string_view key) {
  const auto prefix =
      std::ranges::find_if(kPrefixes, [&](std::string_view it) { return key.starts_with(it); });
  if (prefix == std::end(kPrefixes)) return std::nullopt;
  std::string_view rest = key.substr(prefix->size());
  KeyParts found;
  for (const auto& [former, resource] : kFormerNames) {
    if (!rest.starts_with(former) || !rest.substr(former.size()).starts_with('/')) continue;
    rest.remove_prefix(former.size() + 1);
    found.resource = resource;
    break;
  }
  if (found.resource.empty()) found.resource = Take(rest);
  if (std::ranges::contains(kNotKept, found.resource)) return std::nullopt;
  if (found.resource.contains('.')) found.group = std::exchange(found.resource, Take(rest));
  if (rest.contains('/')) found.space = Take(rest);
  found.name = rest;
  return found.name.empty() ? std::nullopt : std::optional(found);
}

}  // namespace

bool IsObjectKey(std::string_view key) { return SplitKey(key).has_value(); }

std::optional<ObjectKey> ParseKey(std::string_view key) {
  const auto parts = SplitKey(key);
  if (!parts) return std::nullopt;
  return ObjectKey{.resource = fmt::format("{}{}{}", parts->resource,
                                           parts->group.empty() ? "" : ".", parts->group),
                   .kind = Singular(parts->resource),
                   .space = std::string(parts->space),
                   .name = std::string(parts->name)};
}

}  // namespace rescue::kubernetes
