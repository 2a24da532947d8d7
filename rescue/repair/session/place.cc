#include "rescue/repair/session/place.h"

#include <unistd.h>

#include "rescue/advice/node/machine.h"
#include "rescue/etcd/raftlog/log.h"
#include "rescue/live/cluster/api_server.h"
#include "rescue/repair/datadir/full_disk.h"
#include "rescue/repair/session/rejoin_status.h"

namespace rescue::session {
namespace {

// Returns 0 if the WAL cannot be read.
std::uint64_t ReadClusterId(const FileView& files, const std::string& data_directory) {
  const auto log = raftlog::ReadLog(files, JoinPath(data_directory, etcd::kLogDirectory));
  return log ? log->metadata.cluster_id : 0;
}

// Sorts the node's other data directories into those of this cluster and those of others.
void DescribeNeighbors(const datadir::Target& target, Outcome& outcome) {
  std::vector<std::string>& others = outcome.other_directories = target.other_directories;
  if (others.empty() && target.places.kind->supervisor != node::Supervisor::kContainer) return;
  const bool is_on_disk = target.volume != nullptr;
  const auto files = is_on_disk ? node::VolumeFiles(*target.volume) : node::MachineFiles();
  outcome.local_cluster = is_on_disk ? node::FindClusterOnVolume(*files, target.node->layout)
                                     : node::FindLocalCluster(target.name);
  std::erase_if(others, [&](const std::string& other) {
    return std::ranges::contains(outcome.local_cluster, other, &node::LocalMember::directory);
  });
  // Without a configuration that lists the members, only the data shows the cluster.
  if (others.empty() || !outcome.local_cluster.front().listed_urls.empty()) return;
  const std::uint64_t own =
      outcome.plan ? outcome.plan->former_cluster_id : ReadClusterId(*target.data, "");
  std::erase_if(others, [&](const std::string& other) {
    return own != 0 && ReadClusterId(*files, other.substr(is_on_disk ? 0 : 1)) == own;
  });
}

}  // namespace

void Place::Describe(const Context& context) const {
  Outcome& outcome = context.outcome;
  outcome.journal_path = target_.journal.display_path;
  outcome.log_path = target_.places.log_path;
  DescribeNeighbors(target_, outcome);
  outcome.kind = target_.places.kind;
  outcome.node = target_.node;
  if (!outcome.plan)
    outcome.missing_before =
        MissingBefore(target_.journal).value_or(std::vector<raftlog::Member>());
  const node::Manifest* const manifest = target_.manifest();
  if (manifest != nullptr) outcome.server_version = manifest->version;
  const bool stays_stopped = target_.node && target_.node->layout.stays_stopped;
  outcome.starts_itself =
      !stays_stopped && !outcome.disk &&
      ((outcome.ended_at != 0 && outcome.kind->is_restarted) || datadir::StartsPod(target_));
  // Whoever has stopped etcd as its kind says has put the manifest there.
  const std::string moved = "/root/" + std::string(LastName(outcome.kind->manifest));
  outcome.new_machine = !outcome.disk && !stays_stopped && !outcome.starts_itself &&
                        !outcome.kind->first_start.empty() && ::access(moved.c_str(), F_OK) != 0;
  if (context.request.command == Command::kApply) {
    live::ApiServer api_server = live::FindApiServer(target_);
    // Until etcd is back, even one that has run for long may exit.
    if (api_server == live::ApiServer::kRunning && outcome.leads != true) {
      api_server = live::ApiServer::kStarting;
    }
    outcome.api_server = live::BackOffStep(api_server);
  }
  outcome.full_disk = datadir::FreeDiskStep(target_, *node::MachineFiles());
}

}  // namespace rescue::session
