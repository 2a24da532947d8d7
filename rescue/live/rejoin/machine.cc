#include "rescue/live/rejoin/machine.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/live/cluster/listed_urls.h"
#include "rescue/live/cluster/live_members.h"
#include "rescue/live/cluster/peer_probe.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/etcd_network.h"
#include "rescue/live/local/rejoin_site.h"
#include "rescue/live/local/remote_mounts.h"
#include "rescue/live/rejoin/cluster.h"
#include "rescue/live/rejoin/member_files.h"
#include "rescue/repair/observe/listed_members.h"

namespace rescue::rejoin {
namespace {

namespace fs = std::filesystem;

Result<std::string> FindDirectory() {
  ASSIGN_OR_RETURN(const node::Inventory search, live::SearchMachine());
  if (search.in_use().size() == 1) return search.in_use().front();
  if (!search.with_data().empty()) {
    return Fail(ErrorKind::kUsage, "no-target",
                fmt::format("rejoin: this machine has {}: {}",
                            search.in_use().empty() ? "data that no known etcd uses"
                                                    : "several data directories",
                            fmt::join(search.with_data(), ", ")),
                "specify one of the data directories: `etcd-rescue rejoin DIR`");
  }
  if (std::string missing = search.MissingDirectory(); !missing.empty()) return missing;
  return Fail(
      ErrorKind::kUsage, "no-target", "rejoin: no etcd is configured on this machine",
      "specify etcd's --data-dir: `etcd-rescue rejoin DIR`. For a new machine, `etcd-rescue "
      "next` on a running member prints the steps");
}

Result<datadir::Target> OpenTarget(const Request& request) {
  ASSIGN_OR_RETURN(const std::string path, request.data_directory.empty()
                                               ? FindDirectory()
                                               : Result<std::string>(request.data_directory));
  std::error_code error;
  if (!host::RefuseDeadMount(path) || fs::exists(path, error) || error) {
    return live::OpenDirectory(path, {}, request.wal_directory);
  }
  datadir::Target target = live::DescribeMissingDirectory(path);
  if (target.manifest() != nullptr || !request.peer_urls.empty()) return target;
  return Fail(ErrorKind::kUsage, "not-found",
              fmt::format("rejoin: {} does not exist, and no etcd is configured to use it", path),
              "specify etcd's --data-dir. To create the directory, add --peer-url");
}

// A marker may be left over from any earlier run, so it names the member and the cluster only where
// the data cannot: while that is being moved, and until the new member is a voter.
Status TakeMarker(bool is_voter, Machine& machine) {
  LocalMember& local = machine.local;
  ASSIGN_OR_RETURN(const auto marker, ReadMarker(machine.target));
  ASSIGN_OR_RETURN(const auto moving, FindInterruptedMove(machine.target));
  local.has_marker = marker.has_value();
  if (!marker || (is_voter && !moving)) return {};
  local.in_data = {0, marker->name, marker->peer_urls, {}};
  if (local.name.empty()) local.name = marker->name;
  if (!local.is_configured) local.peer_urls = marker->peer_urls;
  local.is_configured = !local.peer_urls.empty();
  machine.recorded_endpoints = marker->endpoints;
  return {};
}

Status ReadData(Machine& machine) {
  LocalMember& local = machine.local;
  local.is_running = datadir::IsLocked(machine.target.places).is_yes();
  RETURN_IF_ERROR(datadir::RefuseUnfinished(machine.target));
  ASSIGN_OR_RETURN(machine.data, ReadOldData(machine.target));
  const auto& findings = machine.data.findings;
  const DataPosition position = machine.data.Position();
  const bool is_voter = findings && FindRaftRoles(*findings).voters.contains(position.member_id);
  RETURN_IF_ERROR(TakeMarker(is_voter, machine));
  if (!findings) return {};
  TakeFindings(*findings, local);
  // No etcd starts beside a guard, so the run that has placed it must be completed.
  ASSIGN_OR_RETURN(const bool is_guarded, Exists(*machine.target.data, datadir::kRejoinGuard));
  local.is_damaged = local.is_damaged || is_guarded;
  // A learner keeps its data, so a stopped one is checked in full.
  if (!is_voter && position.last_index > 0 && !local.is_running && !local.is_damaged) {
    const auto checked = etcd::Inspect(*machine.data.files);
    // A learner that is still catching up may be missing from its own member list.
    const auto is_damage = [](const etcd::Diagnosis& found) {
      return found.severity == etcd::Severity::kDamage && found.code != "survivor-unknown";
    };
    local.is_damaged = checked && std::ranges::any_of(etcd::Diagnose(*checked), is_damage);
  }
  return {};
}

// Returns the entries of --initial-cluster that are not this member's and not in its data.
std::vector<raftlog::Member> ConfiguredOthers(const Machine& machine) {
  const node::Manifest* const etcd = machine.target.manifest();
  if (etcd == nullptr) return {};
  std::vector<raftlog::Member> others = observe::ConfiguredMembers(*etcd).others;
  std::erase_if(others, [&](const raftlog::Member& member) {
    return member.name == machine.local.name ||
           std::ranges::any_of(machine.local.others, [&](const raftlog::Member& other) {
             return HaveCommonUrl(other.peer_urls, member.peer_urls);
           });
  });
  return others;
}

std::unexpected<Error> NoEndpoints(std::string_view reason) {
  return Fail(ErrorKind::kUsage, "no-endpoints", fmt::format("rejoin: {}", reason),
              "specify the client URL of a running member with --endpoints");
}

}  // namespace

std::optional<host::Network> FindNetwork(const Request& request) {
  const auto target = OpenTarget(request);
  return target ? live::FindEtcdNetwork(*target, live::Outlives::kEtcd) : std::nullopt;
}

Result<Machine> ReadMachine(const Request& request) {
  Machine machine;
  ASSIGN_OR_RETURN(machine.target, OpenTarget(request));
  machine.target.access = request.access;
  RETURN_IF_ERROR(causes::MayRejoinOnNode({.name = {},
                                           .peer_urls = {},
                                           .site = live::ObserveRejoinSite(machine.target),
                                           .rejoin = request.command}));
  LocalMember& local = machine.local;
  local.host = machine.target.places.host;
  local.command = request.command;
  local.name = request.name;
  if (!request.peer_urls.empty()) {
    ASSIGN_OR_RETURN(local.peer_urls, etcd::CheckPeerUrls(request.peer_urls));
  }
  local.is_named_by_options = !local.name.empty() || !local.peer_urls.empty();
  if (const node::Manifest* const etcd = machine.target.manifest()) {
    local.is_named_by_options =
        (!local.name.empty() && local.name != etcd->name) ||
        (!local.peer_urls.empty() &&
         !HaveCommonUrl(local.peer_urls, etcd->initial_advertise_peer_urls));
    if (local.name.empty()) local.name = etcd->name;
    if (local.peer_urls.empty()) local.peer_urls = etcd->initial_advertise_peer_urls;
    local.listen_client_urls = etcd->listen_client_urls;
    local.version = etcd->version;
  }
  local.is_configured = !local.peer_urls.empty();
  if (machine.target.data) RETURN_IF_ERROR(ReadData(machine));
  if (local.in_data) KeepListedSpelling(request, *local.in_data, machine);
  ObserveSite(machine, {});
  local.peer_urls =
      std::vector(causes::PeerUrlsToRejoinWith({.name = local.name,
                                                .peer_urls = local.peer_urls,
                                                .site = local.site,
                                                .data_member = local.in_data,
                                                .is_named_by_options = local.is_named_by_options}));
  return machine;
}

void KeepListedSpelling(const Request& request, const raftlog::Member& listed, Machine& machine) {
  LocalMember& local = machine.local;
  // Behind a proxy, the host names of different members have the same address.
  if (listed.name != local.name || !request.peer_urls.empty() || machine.target.is_copy()) return;
  node::SpellAsListed(local.peer_urls, listed.peer_urls, live::MakeResolver());
}

void ObserveSite(Machine& machine, std::vector<std::string> peer_urls) {
  LocalMember& local = machine.local;
  std::ranges::copy(local.peer_urls, std::back_inserter(peer_urls));
  if (local.in_data) std::ranges::copy(local.in_data->peer_urls, std::back_inserter(peer_urls));
  local.site = live::ObserveRejoinSite(machine.target, peer_urls);
}

void ProbePeerPorts(const Machine& machine, Cluster& cluster) {
  const datadir::Target& target = machine.target;
  const std::vector<std::string>& own_urls = machine.local.peer_urls;
  if (!live::SharesNetworkWithEtcd(target) || !live::HasOwnAddress(target, own_urls)) return;
  // A member is probed with etcd's own peer certificate, which must be known.
  const auto key = target.node->layout.tls.find("peer-key-file");
  const bool has_key =
      key != target.node->layout.tls.end() && ::access(("/" + key->second).c_str(), R_OK) == 0;
  std::vector<raftlog::Member> serving;
  for (const ClusterMember& each : cluster.members) {
    const auto is_plain = [](const std::string& url) { return url.starts_with("http://"); };
    if (cluster.FollowsLeader(each) && !HaveCommonUrl(each.member.peer_urls, own_urls) &&
        (has_key || std::ranges::all_of(each.member.peer_urls, is_plain))) {
      serving.push_back(each.member);
    }
  }
  // A busy member may miss one probe.
  for (int attempt = 0; attempt < 2 && !serving.empty(); ++attempt) {
    for (const live::Peer& peer : live::ProbePeers(target, {}, std::vector(serving))) {
      const auto probed = std::ranges::find(cluster.members, peer.member.id,
                                            [](const auto& each) { return each.member.id; });
      if (probed == cluster.members.end()) continue;
      probed->peer_port_responds = Fact::Observed(!peer.members.empty());
      if (!peer.members.empty()) serving.clear();
    }
  }
}

Result<std::vector<std::string>> FindEndpoints(const Request& request, const Machine& machine) {
  if (!request.access.endpoints.empty()) return request.access.endpoints;
  const LocalMember& local = machine.local;
  std::vector<raftlog::Member> others = ConfiguredOthers(machine);
  std::ranges::copy(local.others, std::back_inserter(others));
  std::erase_if(others,
                [&](const auto& each) { return HaveCommonUrl(each.peer_urls, local.peer_urls); });
  std::set<std::string> endpoints(machine.recorded_endpoints.begin(),
                                  machine.recorded_endpoints.end());
  if (others.empty() && endpoints.empty()) {
    if (local.has_data && !local.peer_urls.empty()) return causes::RefuseOnlyMember();
    return NoEndpoints("neither the data nor the node's configuration lists another member");
  }
  const std::string why_not = live::WhyNotProbed(machine.target, local.peer_urls);
  if (!why_not.empty()) return NoEndpoints("the other members were not contacted: " + why_not);
  // The configuration has only peer URLs. The peer port lists the client URLs.
  std::vector<std::string> problems;
  const node::Resolver resolve = live::MakeResolver();
  for (live::Peer& peer : live::ProbePeers(machine.target, {}, others)) {
    observe::SpellAsListed(peer.member, peer.members, resolve);
    const auto listed = std::ranges::find_if(peer.members, [&](const raftlog::Member& member) {
      return HaveCommonUrl(member.peer_urls, peer.member.peer_urls);
    });
    const auto found = EndpointsOf(listed != peer.members.end() ? *listed : peer.member);
    endpoints.insert(found.begin(), found.end());
    if (peer.problem.empty()) peer.problem = "its client URL is unknown";
    problems.push_back(fmt::format("{}: {}", Printable(peer.member.name, 40), peer.problem));
  }
  if (!endpoints.empty()) return std::vector(endpoints.begin(), endpoints.end());
  return NoCluster("no-cluster", problems);
}

}  // namespace rescue::rejoin
