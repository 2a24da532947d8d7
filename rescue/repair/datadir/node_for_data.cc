#include "rescue/repair/datadir/node_for_data.h"

#include "rescue/advice/node/certificates.h"
#include "rescue/advice/node/installed.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/kubernetes/key.h"
#include "rescue/etcd/kubernetes/object.h"

namespace rescue::datadir {
namespace {

// Cluster API writes into each Node which Cluster it belongs to.
void TakeClusterObject(const FileView& data, node::Node& host) {
  const auto backend = data.Open(etcd::kBackendPath);
  if (!backend) return;
  const auto node = kubernetes::DecodeObject(AsBytes(backup::NewestNode(**backend)));
  const auto annotation = [&](std::string_view name) -> node::NodeField {
    const nlohmann::json::json_pointer place(
        fmt::format("/metadata/annotations/cluster.x-k8s.io~1cluster-{}", name));
    if (!node || !node->contains(place) || !node->at(place).is_string()) return {};
    return {node->at(place).get<std::string>(), "the annotations of a Node"};
  };
  host.name_space = annotation("namespace");
  host.cluster = annotation("name");
}

// The path in the container decides. Where only the volume is known, the image's user does.
bool HasBitnamiImage(const node::Layout& layout, const FileView& data) {
  constexpr std::uint32_t kBitnamiUser = 1001;
  std::string inside = layout.etcd ? layout.etcd->data_dir : "";
  if (inside.empty() && layout.pod && !layout.is_mounted)
    inside = node::ReadLoggedStart(*MachineFiles(), *layout.pod).data_dir;
  if (!inside.empty()) return inside.contains("/bitnami/");
  const auto status = data.Stat("");
  return LastName(layout.data_directory) == "data" && status &&
         status->attributes.uid == kBitnamiUser;
}

// Newer versions of Bitnami's chart leave no sign of their own on the volume.
void RecognizeChart(const node::Layout& layout, const FileView& data,
                    const std::vector<std::string>& urls, node::Node& host) {
  const node::NodeKind& chart = node::KindOf("bitnami");
  const bool has_its_path = layout.data_directory.starts_with("bitnami/etcd/");
  const bool has_its_service = std::ranges::any_of(urls, [&](const std::string& url) {
    const auto address = node::ParseSetAddress(Url::Of(url).host);
    return address && address->service.ends_with(chart.service_suffix);
  });
  if (!has_its_service || (!has_its_path && !host.kind->name.starts_with("statefulset"))) return;
  // Other charts call their service the same, but HyperShift does not.
  if (!has_its_path && !HasBitnamiImage(layout, data)) {
    host.kind = &node::KindOf("statefulset-volume");
    return;
  }
  if (!host.claim_template.is_known()) host.claim_template = node::NodeOfKind(chart).claim_template;
  host.kind = &chart;
}

void TakeMembers(const node::Layout& layout, const FileView& data, node::Node& host) {
  std::vector<std::string> urls;
  if (layout.etcd) urls = layout.etcd->initial_advertise_peer_urls;
  if (const auto backend = etcd::ReadBackend(data, etcd::kBackendPath)) {
    for (const raftlog::Member& member : backend->members) {
      std::ranges::copy(member.peer_urls, std::back_inserter(urls));
    }
    host.replicas = procedures::CountReplicas(backend->members);
  }
  RecognizeChart(layout, data, urls, host);
  node::TakePeerUrls(host, urls);
}

}  // namespace

node::Node NodeForData(const node::Layout& layout, const FileView& data) {
  node::Node host = layout.host;
  const node::NodeKind& kind = *host.kind;
  if (kind.procedures.has_cluster_object) TakeClusterObject(data, host);
  if (kind.supervisor == node::Supervisor::kStatefulSet || !kind.clusters_by_port.empty() ||
      layout.data_directory.starts_with("bitnami/etcd/")) {
    TakeMembers(layout, data, host);
  }
  return host;
}

Fact HasKubernetesKeys(const FileView& data) {
  constexpr int kMaxRecords = 100;
  const auto file = data.Open(etcd::kBackendPath);
  const auto database = file ? bolt::Database::Open(**file) : Fail(file.error());
  const auto records =
      database ? database->FindBucket(AsBytes(etcd::kKeyBucket)) : Fail(database.error());
  Fact found;
  if (!records || !*records) return found;
  (void)(*records)->ForEachBack([&, left = kMaxRecords](ByteView key, ByteView value,
                                                        bool) mutable {
    if (const auto record = etcd::DecodeKeyRecord(key, value); record && !record->key.empty()) {
      found = Fact::Observed(!kubernetes::PrefixIn(AsText(record->key)).empty() ||
                             !kubernetes::DetectPrefix(AsText(record->key), record->value).empty());
    }
    return !found.is_yes() && --left > 0;
  });
  return found;
}

node::Node NodeOnMachine(const node::Layout& layout, node::Node host) {
  const auto root = MachineFiles();
  if (host.clients)
    host.clients->chosen = node::ChooseClientFiles(*root, layout, !layout.is_mounted);
  if (layout.is_mounted) return host;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment
  const char* const variable = std::getenv("PATH");
  const std::string_view path = variable == nullptr ? "" : variable;
  host.installed = node::FindInstalledPrograms(*root, layout, path);
  // The other StatefulSets have a controller, whose own procedure comes first.
  const std::string_view kind = host.kind->name;
  if (layout.pod && (kind == "bitnami" || kind.starts_with("statefulset"))) {
    host.kubelet = node::FindKubelet(*root, layout, path);
  }
  return host;
}

}  // namespace rescue::datadir
