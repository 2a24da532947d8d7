#include "rescue/repair/pipeline/place.h"

#include "rescue/common/base/linked_files.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/repair/datadir/changing_files.h"
#include "rescue/repair/datadir/full_disk.h"
#include "rescue/repair/datadir/node_for_data.h"
#include "rescue/repair/datadir/pinned_data.h"

namespace rescue::session {
namespace {

// Returns 0 if the WAL cannot be read.
std::uint64_t ReadClusterId(const FileView& files, const std::string& data_directory) {
  const auto ids = raftlog::ReadMetadata(files, JoinPath(data_directory, etcd::kLogDirectory));
  return ids ? ids->cluster_id : 0;
}

// Leaves only the data directories of other clusters in Site::other_directories.
void DropOwnCluster(const datadir::Target& target, const etcd::Plan* plan, report::Site& site) {
  std::vector<std::string>& others = site.other_directories;
  std::erase_if(others, [&](const std::string& other) {
    return compat::Contains(site.local_cluster, other, &node::LocalMember::directory);
  });
  // Without a configuration that lists the members, only the data shows the cluster.
  if (others.empty() || !site.local_cluster.front().listed_urls.empty()) return;
  const bool is_on_disk = target.volume != nullptr;
  const auto files = is_on_disk ? VolumeFiles(*target.volume) : MachineFiles();
  const std::uint64_t own =
      plan != nullptr ? plan->cluster.former_id : ReadClusterId(*target.data, "");
  std::erase_if(others, [&](const std::string& other) {
    return own != 0 && ReadClusterId(*files, other.substr(is_on_disk ? 0 : 1)) == own;
  });
}

}  // namespace

Status Place::PinRunningData() { return is_etcd_running() ? datadir::PinData(target_) : Status(); }

std::function<Status()> Place::CheckAfterLastEdit() const {
  return datadir::CheckOldDatabaseUnused(target_);
}

report::Site Place::Describe(const etcd::Plan* plan) const {
  report::Site site;
  site.data_path = target_.volume != nullptr && target_.node
                       ? "/" + target_.node->layout.data_directory
                       : target_.name;
  site.journal_path = target_.journal.display_path;
  site.log_path = target_.places.log_path;
  site.host = target_.places.host;
  // An emptied volume had no member list.
  if (plan != nullptr) node::TakePeerUrls(site.host, plan->cluster.survivor.peer_urls);
  site.node = target_.node;
  site.supervision = target_.supervision();
  site.other_directories = target_.other_directories;
  if (!site.other_directories.empty() || site.host.supervisor() == node::Supervisor::kContainer) {
    site.local_cluster = FindLocalCluster();
    DropOwnCluster(target_, plan, site);
  }
  if (target_.manifest() != nullptr) site.server_version = target_.manifest()->version;
  if (plan != nullptr && plan->database.lists_again)
    site.has_kubernetes_keys = datadir::HasKubernetesKeys(*target_.data);
  site.full_disk = datadir::FreeDiskStep(target_, *MachineFiles());
  return site;
}

}  // namespace rescue::session
