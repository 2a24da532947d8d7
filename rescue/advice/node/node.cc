#include "rescue/advice/node/node.h"

#include "rescue/advice/node/node_files.h"

namespace rescue::node {
namespace {

constexpr std::string_view kPeerUrlSource = "the members' peer URLs";

void SetIfUnknown(NodeField& field, std::string value, std::string_view source) {
  if (!field.is_known() && !value.empty()) field = {std::move(value), std::string(source)};
}

// Returns "store" for the pod "store-1", and an empty string for a pod of no StatefulSet.
std::string SetOfPod(std::string_view pod) {
  constexpr std::size_t kMaxDigits = 3;  // a generated suffix has five characters
  const std::size_t dash = pod.find_last_not_of("0123456789");
  if (dash == std::string_view::npos || pod[dash] != '-') return {};
  const std::size_t digits = pod.size() - dash - 1;
  return digits == 0 || digits > kMaxDigits ? "" : std::string(pod.substr(0, dash));
}

// The local-path provisioner calls a volume's directory VOLUME_NAMESPACE_CLAIM, and a StatefulSet
// calls a claim TEMPLATE-POD.
std::string ClaimTemplateIn(std::string_view path, const EtcdPod& pod) {
  const std::string before = fmt::format("_{}_", pod.name_space);
  const std::string after = "-" + pod.name;
  for (std::string above(path); !above.empty() && above != "/"; above = ParentPath(above)) {
    const std::string name = LastName(above);
    const std::size_t at = name.find(before);
    if (at == std::string::npos) continue;
    const std::string claim = name.substr(at + before.size());
    if (claim.ends_with(after)) return claim.substr(0, claim.size() - after.size());
  }
  return {};
}

// Returns the value that all of them have, or an empty string.
std::string CommonValue(const std::set<std::string>& values) {
  return values.size() == 1 ? *values.begin() : "";
}

void TakeSetAddresses(Node& node, const std::vector<std::string>& urls) {
  std::set<std::string> sets;
  std::set<std::string> name_spaces;
  for (const std::string& url : urls) {
    const auto address = ParseSetAddress(Url::Of(url).host);
    if (!address) continue;
    sets.insert(address->set);
    if (!address->name_space.empty()) name_spaces.insert(address->name_space);
  }
  SetIfUnknown(node.stateful_set, CommonValue(sets), kPeerUrlSource);
  SetIfUnknown(node.name_space, CommonValue(name_spaces), kPeerUrlSource);
}

void TakeClusterByPort(Node& node, const std::vector<std::string>& urls) {
  std::set<std::string> clusters;
  for (const auto& [port, cluster] : node.kind->clusters_by_port) {
    const std::string suffix = fmt::format(":{}", port);
    if (std::ranges::any_of(urls, [&](const std::string& url) { return url.ends_with(suffix); })) {
      clusters.emplace(cluster);
    }
  }
  SetIfUnknown(node.cluster, CommonValue(clusters), kPeerUrlSource);
}

}  // namespace

bool Node::lacks_manifest() const {
  return IsStaticPod(*kind) &&
         (moved_manifest.is_known() || (manifest_directory.is_known() && !manifest.is_known()));
}

std::string Node::PathOf(std::string_view usual) const {
  const auto below = home.value.empty() ? std::nullopt : After(usual, kind->home.usual);
  return below ? JoinPath(home.value, *below) : std::string(usual);
}

Node NodeOfKind(const NodeKind& kind) {
  const std::string by_kind = fmt::format("always so with {}", kind.name);
  const std::string if_fixed = kind.has_fixed_names ? by_kind : "";
  Node node = {.kind = &kind};
  node.unit = {std::string(kind.unit), if_fixed};
  node.manifest = {std::string(kind.manifest), if_fixed};
  if (IsStaticPod(kind)) {
    node.manifest_directory = {ParentPath(kind.manifest), if_fixed};
    node.pod_container = {"etcd", if_fixed};
  }
  node.claim_template = {std::string(kind.claim_template), by_kind};
  node.home.value = kind.home.usual;
  node.settings.value = kind.home.settings;
  return node;
}

Node NodeLike(const Node& node) {
  Node other = NodeOfKind(*node.kind);
  if (node.unit.value == other.unit.value) other.unit = node.unit;
  if (node.manifest.value == other.manifest.value) other.manifest = node.manifest;
  other.name_space = node.name_space;
  other.stateful_set = node.stateful_set;
  other.cluster = node.cluster;
  return other;
}

void TakeHome(Node& node, NodeField home) {
  node.home = std::move(home);
  node.manifest.value = node.PathOf(node.kind->manifest);
}

void TakeSettings(Node& node, const Manifest& etcd, const Variables& files) {
  const auto take = [&](NodeField& field, std::string value, const char* flag) {
    const auto where = etcd.where.find(flag);
    if (value.empty()) return;
    field = {std::move(value),
             where == etcd.where.end() ? "etcd's settings" : where->second.Text()};
  };
  const auto list = [](const auto& urls) { return fmt::to_string(fmt::join(urls, ",")); };
  take(node.wal_directory, HostPath(etcd, etcd.wal_dir).value_or(etcd.wal_dir), "wal-dir");
  take(node.name, etcd.name, "name");
  take(node.peer_urls, list(etcd.initial_advertise_peer_urls), "initial-advertise-peer-urls");
  take(node.client_urls, list(etcd.advertise_client_urls), "advertise-client-urls");
  take(node.quota, etcd.quota_backend_bytes, "quota-backend-bytes");
  if (!etcd.version.empty()) {
    node.version = {etcd.version, etcd.image.empty() ? etcd.program : "the tag of the image"};
  }
  if (!etcd.container.empty()) node.pod_container = {etcd.container, node.manifest.source};
  TakePeerUrls(node, etcd.initial_advertise_peer_urls);

  if (node.clients && etcd.listen_client_urls.empty() && !etcd.tls.contains("cert-file")) return;
  node.clients = {etcd.listen_client_urls, etcd.tls, {}};
  for (const auto& [flag, path] : etcd.tls) {
    const auto seen = files.find(flag);
    node.clients->files_on_host[flag] =
        seen != files.end() ? "/" + seen->second : HostPath(etcd, path).value_or(path);
  }
}

void TakePod(Node& node, const EtcdPod& pod, std::string_view data_directory) {
  const std::string source = "/" + pod.log_directory;
  node.name_space = {pod.name_space, source};
  node.pod = {pod.name, source};
  node.pod_uid = {pod.uid, source};
  // The peer URLs may be those of the StatefulSet from which the volume was copied.
  if (std::string set = SetOfPod(pod.name); !set.empty()) node.stateful_set = {set, source};
  if (std::string claim = ClaimTemplateIn(data_directory, pod); !claim.empty()) {
    node.claim_template = {std::move(claim), "the name of the volume's directory"};
  }
}

void TakePeerUrls(Node& node, const std::vector<std::string>& urls) {
  if (node.kind->supervisor == Supervisor::kStatefulSet) TakeSetAddresses(node, urls);
  TakeClusterByPort(node, urls);
}

std::vector<std::pair<std::string_view, NodeField>> FieldsOf(const Node& node) {
  const NodeKind& kind = *node.kind;
  const bool is_set = kind.supervisor == Supervisor::kStatefulSet;
  std::vector<std::pair<std::string_view, NodeField>> fields;
  const auto add = [&](std::string_view name, const NodeField& field, bool is_needed) {
    if (field.is_known() || is_needed)
      fields.emplace_back(name, field.is_known() ? field : NodeField());
  };
  add("unit", node.unit, !kind.unit.empty());
  add("container", node.container, false);
  add("manifest", node.moved_manifest.is_known() ? node.moved_manifest : node.manifest,
      IsStaticPod(kind));
  add("namespace", node.name_space, is_set || kind.procedures.has_cluster_object);
  add("StatefulSet", node.stateful_set, is_set);
  add("claim template", node.claim_template, is_set);
  add("cluster", node.cluster, kind.procedures.has_cluster_object);
  add("data directory", node.data_directory, false);
  add("WAL directory", node.wal_directory, false);
  add("owner", node.owner, false);
  add("name", node.name, false);
  add("peer URLs", node.peer_urls, false);
  add("client URLs", node.client_urls, false);
  add("quota", node.quota, false);
  add("version", node.version, false);
  return fields;
}

}  // namespace rescue::node
