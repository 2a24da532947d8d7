#include "rescue/live/local/node_source.h"

#include <thread>

#include "rescue/common/base/holders.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/live/cluster/listed_urls.h"
#include "rescue/live/cluster/member_checks.h"
#include "rescue/live/cluster/members.h"
#include "rescue/live/cluster/peer_probe.h"
#include "rescue/live/cluster/running_copies.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/etcd_network.h"
#include "rescue/live/local/kernel_log.h"
#include "rescue/live/local/logged_urls.h"
#include "rescue/live/local/rejoin_site.h"
#include "rescue/live/local/tls_files.h"
#include "rescue/live/network/message.h"
#include "rescue/live/network/sockets.h"
#include "rescue/repair/datadir/rejoin_marker.h"
#include "rescue/repair/observe/member_data.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/pipeline/missing_members.h"

namespace rescue::live {
namespace {

using causes::Reach;
using observe::Observation;

constexpr int kMaxProbesWhenStarved = 3;

// Whether far more threads are waiting to run than there are processors. The number is the fourth
// field of /proc/loadavg, or the average of the last minute in the first.
bool IsCpuStarved() {
  const auto fields = WordsOf(host::FirstLine("/proc/loadavg"));
  if (fields.size() < 4) return false;
  const double runnable =
      std::max(std::strtod(fields[0].c_str(), nullptr), std::strtod(fields[3].c_str(), nullptr));
  return runnable > 2.0 * std::thread::hardware_concurrency();
}

// A machine that only the configuration lists may have been removed long ago.
bool HasTimeout(const MemberSurvey& survey) {
  return std::ranges::any_of(survey.others, [](const Peer& peer) {
    return peer.member.id != 0 &&
           (peer.contact == Contact::kUnknown || peer.contact == Contact::kNoAnswer);
  });
}

// Adds what the inventory shows for a member that has no data, or no keys.
void AddInventory(const datadir::Target& target, causes::Observations& seen) {
  const node::Inventory inventory = SearchMachine({.is_forced = true}).value_or(node::Inventory());
  causes::MachineSearch& search = seen.search;
  for (const std::string& path : inventory.UnusedData()) {
    const bool is_known = path == datadir::RealPathOf(target) ||
                          compat::Contains(search.copies, path) ||
                          compat::Contains(search.other_clusters, path);
    if (!is_known) search.copies.push_back(path);
  }
  for (const auto& path : inventory.scan.network_mounts)
    search.network_mounts.push_back("/" + path);
  for (const auto& path : inventory.scan.stopped_at) search.stopped_at.push_back("/" + path);
  search.addresses = host::OwnAddresses();
  if (!target.name.empty()) return;
  search.has_found_nothing = true;
  if (!inventory.faults.empty()) search.missing = inventory.FindGap();
  if (inventory.elsewhere) search.missing = inventory.elsewhere->message;
}

// A member without a peer URL was only assumed for a backup, and is left out.
std::vector<raftlog::Member> FindRemovedMembers(const Observation& observation) {
  const datadir::Target& target = observation.target;
  if (!target.journal.files || !observation.has_data() || observation.options.is_for_apply)
    return {};
  auto removed = session::MissingBefore(target.journal, observation.findings)
                     .value_or(std::vector<raftlog::Member>());
  std::erase_if(removed, [](const raftlog::Member& member) { return member.peer_urls.empty(); });
  return removed;
}

bool IsPortTaken(const node::Manifest& etcd) {
  const auto is_taken = [](const std::vector<std::string>& urls, unsigned usual_port) {
    if (urls.empty()) return host::IsListenedTo(usual_port);
    return std::ranges::any_of(urls, [](const std::string& url) {
      const http::Server server = http::Server::Of(url);
      return host::IsListenedTo(static_cast<unsigned>(http::NumberIn(server.port)), server.host);
    });
  };
  return is_taken(etcd.listen_client_urls, 2379) || is_taken(etcd.listen_peer_urls, 2380);
}

}  // namespace

void NodeSource::FindProcess(Observation& observation) {
  has_old_survey_ = is_surveyed_;
  log_ = {};
  process_ = live::FindProcess(observation.target);
  observation.seen.process = process_.observed;
}

void NodeSource::ReadLog(Observation& observation) {
  log_ = ReadEtcdLog(observation.target, observation.node, process_);
  observation.seen.log = log_.log;
  if (!observation.target.is_copy() && !observation.target.name.empty()) {
    observation.seen.kernel =
        ReadKernelLog(observation.target, process_.observed,
                      observation.findings != nullptr ? observation.findings->last_written : 0);
  }
  if (process_.observed.is_running) return;
  observation.seen.process.overdue = FindOverdueStart(observation.target, observation.node, log_);
}

void NodeSource::RunInNetwork(Observation& observation, const std::function<void()>& work) {
  const datadir::Target& target = observation.target;
  // This comes first, because the probe's own connections would count.
  observation.seen.process.is_connected =
      IsConnectedToMember(target, process_, observation.findings);
  host::RunIn(FindEtcdNetwork(target, Outlives::kNothing), work);
}

// On a starved machine this program's own delays look like timeouts of healthy members. In a
// cluster that works, a longer wait is better than a false alarm.
void NodeSource::ProbeMembers(Observation& observation) {
  if (observation.target.volume != nullptr) return LiveSource::ProbeMembers(observation);
  const causes::Observations& seen = observation.seen;
  for (int round = 0; round < kMaxProbesWhenStarved; ++round) {
    ProbeOnce(observation);
    const bool serves = seen.self.reach == Reach::kHasLeader || seen.process.commits;
    if (!serves || !HasTimeout(survey_) || !IsCpuStarved()) return;
  }
}

void NodeSource::ProbeOnce(Observation& observation) {
  const observe::Options& options = observation.options;
  causes::Observations& seen = observation.seen;
  const bool has_data = observation.has_data();
  const bool is_running = process_.observed.is_running;
  const bool is_outside = process_.id != 0 && !host::SharesNetworkWith(process_.id);
  const std::vector<raftlog::Member> removed =
      seen.data.can_undo ? seen.data.removed_by_rescue : FindRemovedMembers(observation);
  if (!has_old_survey_ || is_running || seen.data.can_undo) {
    survey_ = SurveyMembers(observation.target, has_data ? observation.findings : nullptr,
                            {.name = options.name,
                             .why_not = options.probe ? "" : "probing is disabled",
                             .includes_local = is_running && !options.is_for_apply && !is_outside,
                             .logged_urls = FindLoggedCallers(log_),
                             .logged_cluster = FindLoggedCluster(log_),
                             .logged_self = FindLoggedSelf(log_),
                             .former_members = removed,
                             .lists_all_former_members = seen.data.can_undo});
    is_surveyed_ = true;
  }
  if (has_data) {
    seen.data.cluster_id = survey_.cluster_id;
    seen.data.is_removed = survey_.is_removed;
    if (is_running) seen.data.peers_before_rescue = removed.size();
  }
  TakeSurvey(survey_, is_outside, seen);
  if (!survey_.local && is_running) {
    seen.self.reason = options.probe
                           ? "etcd's peer port cannot be probed from where etcd-rescue runs"
                           : "it was not probed";
  }
  if (is_running && !options.is_for_apply && has_data && seen.self.reach != Reach::kHasLeader) {
    seen.process.commits = observe::HasCommittedSince(observation.target, *observation.findings);
  }
}

node::Resolver NodeSource::ResolverOf(const datadir::Target& target) {
  return target.is_copy() ? node::Resolver() : MakeResolver();
}

void NodeSource::CompleteConfiguration(Observation& observation) {
  causes::Configuration& configuration = observation.seen.configuration;
  if (observation.target.manifest() != nullptr && !process_.observed.is_running) {
    configuration.foreign_address = FindForeignAddress(observation.target);
  }
  if (observation.target.manifest() != nullptr && observation.seen.self.reach < Reach::kAlive) {
    configuration.is_port_taken = IsPortTaken(*observation.target.manifest());
  }
  if (configuration.version == 0) configuration.version = log_.version;
  for (const std::string& url : FindExpectedOwnUrl(log_)) {
    if (!compat::Contains(observation.seen.self.member.peer_urls, url) && IsLocalUrl(url)) {
      configuration.new_peer_urls = {url};
    }
  }
}

observe::LiveCertificateProblems NodeSource::CheckCertificates(const Observation& observation) {
  return CheckTlsFiles(observation.target, observation.node.view(), survey_);
}

void NodeSource::CompareMembers(Observation& observation) {
  CheckService(observation.target, survey_, observation.seen);
  // A stopped member is compared even in a quick run, because the advice may be to start it.
  const bool is_due = observation.options.check_database || !process_.observed.is_running;
  if (!observation.has_data() || !is_due) return;
  if (observation.seen.self.reads.is_yes() && survey_.local &&
      !observation.seen.data.corruption.any())
    observation.seen.data.keys =
        CountKeys(observation.target, *observation.findings, *survey_.local);
  CompareHashes(observation.target, *observation.findings, survey_, observation.seen);
}

void NodeSource::PrepareChoice(Observation& observation) {
  const datadir::Target& target = observation.target;
  causes::Observations& seen = observation.seen;
  if (observation.options.is_for_apply) return AskRevisionOfSmallCluster(target, survey_, seen);
  AskRevisions(target, survey_, seen);
  CompareWithClusters(survey_, observation);
  const bool has_leader =
      compat::Contains(seen.others, Reach::kHasLeader, &causes::MemberState::reach);
  const bool has_no_data = seen.data.state == causes::DataState::kEmpty;
  if (has_no_data) AskRevisionOfSmallCluster(target, survey_, seen);
  // A member without data gets that of a leader, so other data does not matter to it.
  const bool needs_data = has_no_data ? !has_leader : seen.is_empty();
  if (target.name.empty() || (target.node && !target.is_copy() && needs_data)) {
    AddInventory(target, seen);
  }
  if (has_leader && !target.name.empty()) {
    seen.site = ObserveRejoinSite(target, survey_.self.peer_urls);
  }
}

bool NodeSource::AskClusterStates(Observation& observation) {
  return live::AskClusterStates(observation.target, survey_, observation.seen);
}

}  // namespace rescue::live
