#include "rescue/repair/datadir/kind_for_data.h"

#include "rescue/advice/node/address.h"
#include "rescue/advice/node/installed.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/kubernetes/object.h"

namespace rescue::datadir {
namespace {

// Cluster API writes into each Node which Cluster it belongs to.
const node::NodeKind& WithCluster(const node::NodeKind& kind, const FileView& data) {
  const auto backend = data.Open(etcd::kBackendPath);
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (!backend) return kind;
  const auto node = kubernetes::DecodeObject(AsBytes(backup::NewestNode(**backend)));
  const auto annotation = [&](std::string_view name) -> std::string {
    const nlohmann::json::json_pointer place(
        fmt::format("/metadata/annotations/cluster.x-k8s.io~1cluster-{}", name));
    return node && node->contains(place) && node->at(place).is_string()
               ? node->at(place).get<std::string>()
               : "";
  };
  return WithPath(WithPath(kind, "NAMESPACE", annotation("namespace")), "CLUSTER",
                  annotation("name"));
}

std::optional<node::SetAddress> FindSet(const node::Layout& layout, const FileView& data) {
  std::vector<std::string> urls;
  if (layout.etcd) urls = layout.etcd->initial_advertise_peer_urls;
  if (const auto backend = etcd::ReadBackend(data, etcd::kBackendPath)) {
    for (const raftlog::Member& member : backend->members) {
      std::ranges::copy(member.peer_urls, std::back_inserter(urls));
    }
  }
  for (const std::string& url : urls) {
    if (auto set = node::ParseSetAddress(node::HostOfUrl(url))) return set;
  }
  return std::nullopt;
}

}  // namespace

const node::NodeKind& KindForData(const node::Layout& layout, const FileView& data) {
  const node::NodeKind& kind = *layout.kind;
  if (kind.procedures.has_cluster_object) return WithCluster(kind, data);
  // Newer versions of Bitnami's chart leave no sign of their own on the volume.
  const node::NodeKind& chart = node::KindOf("bitnami");
  const bool may_be_chart = kind.name == chart.name || kind.name.starts_with("statefulset") ||
                            layout.data_directory.starts_with("bitnami/etcd/");
  if (!may_be_chart) return kind;
  const auto set = FindSet(layout, data);
  const bool is_chart =
      set && (kind.name == chart.name || set->service.ends_with(chart.service_suffix));
  return is_chart ? WithStatefulSet(chart, set->set, set->name_space) : kind;
}

const node::NodeKind& KindOnMachine(const node::Layout& layout, const node::NodeKind& kind) {
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (layout.is_mounted) return kind;
  const auto root = MachineFiles();
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  const char* const variable = std::getenv("PATH");
  const std::string_view path = variable == nullptr ? "" : variable;
  // The other StatefulSets have a controller, whose own procedure comes first.
  const bool is_on_worker =
      layout.pod && (kind.name == "bitnami" || kind.name.starts_with("statefulset"));
  return WithInstalledPrograms(
      *root, layout,
      is_on_worker ? OnWorker(kind, layout.pod->uid, FindKubelet(*root, layout, path)) : kind,
      path);
}

}  // namespace rescue::datadir
