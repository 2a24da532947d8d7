#include "rescue/live/rejoin/plan.h"

#include "rescue/advice/node/etcdctl.h"
#include "rescue/advice/node/quota.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::rejoin {
namespace {

bool IsFalseVoter(const LocalMember& local, const Cluster& cluster, const raftlog::Member& member) {
  const bool is_of_this_cluster = local.cluster_id == cluster.id;
  return is_of_this_cluster && !member.is_learner && local.false_voters.contains(member.id);
}

std::vector<raftlog::Member> LiveVoters(const causes::RejoinFacts& facts) {
  std::vector<raftlog::Member> voters;
  for (const causes::ClusterPeer& other : facts.others) {
    if (causes::VotesInRaft(other) && other.follows_leader.is_yes()) voters.push_back(other.member);
  }
  return voters;
}

// Returns the cluster's version, which is that of its oldest member, as MinorOf does.
unsigned VersionOf(const Cluster& cluster) {
  unsigned oldest = std::numeric_limits<unsigned>::max();
  for (const ClusterMember& each : cluster.members) {
    if (each.status) oldest = std::min(oldest, etcd::MinorOf(each.status->version));
  }
  return oldest;
}

causes::ClusterToJoin AsClusterToJoin(const Cluster& cluster) {
  causes::ClusterToJoin to_join = {
      .id = cluster.id,
      .state = {cluster.alarms, cluster.leader().status->db_size, VersionOf(cluster)}};
  for (const ClusterMember& each : cluster.members) {
    to_join.members.push_back({.member = each.member,
                               .follows_leader = Fact::Observed(cluster.FollowsLeader(each)),
                               .is_leader = each.member.id == cluster.leader_id,
                               .peer_port_responds = each.peer_port_responds,
                               .problem = each.error ? each.error->message : "",
                               .responds = each.status.has_value()});
  }
  return to_join;
}

std::string DescribeReason(const LocalMember& local, const Cluster& cluster,
                           const ClusterMember* own, Health health, causes::RejoinPhase phase) {
  if (phase == causes::RejoinPhase::kPromote) {
    return "this member has already been added, but has not been verified yet";
  }
  if (phase == causes::RejoinPhase::kCleanUp) {
    return "this member is a healthy voter, and an earlier rejoin has left its marker behind";
  }
  if (own != nullptr && IsFalseVoter(local, cluster, own->member)) {
    return "this member is listed as a voter, but is a learner in Raft";
  }
  if (health == Health::kCorrupt)
    return "this member's data differs from that of the other members";
  if (health == Health::kLagging) return "this member is not catching up with the leader";
  if (!local.has_data) return "this member has no data";
  if (local.cluster_id != 0 && local.cluster_id != cluster.id) {
    return "this member's data belongs to another cluster";
  }
  if (const ClusterMember* const owner = cluster.Find(local.id); owner != nullptr && owner != own) {
    return fmt::format("this member's data is a copy of {}'s", causes::NameOf(owner->member));
  }
  if (own == nullptr || (local.id != 0 && local.id != own->member.id)) {
    return "this member was removed from the cluster";
  }
  return own->status ? "this member does not follow the cluster's leader"
                     : "this member does not respond";
}

std::vector<std::string> FindWarnings(const LocalMember& local, const Cluster& cluster,
                                      std::uint64_t own_id) {
  std::vector<std::string> warnings;
  // This is no refusal, because the version may come from an image tag that is not etcd's.
  if (const unsigned own = etcd::MinorOf(local.version); own != 0 && own < VersionOf(cluster)) {
    warnings.push_back(fmt::format(
        "this node appears to be configured to run {}, which cannot join a cluster of {}",
        etcd::ReleaseOf(own), etcd::ReleaseOf(VersionOf(cluster))));
  }
  for (const ClusterMember& each : cluster.members) {
    if (each.member.id == own_id) continue;
    const std::string name = causes::NameOf(each.member);
    if (each.member.is_learner && cluster.FollowsLeader(each) && !local.site.max_learners) {
      warnings.push_back(fmt::format(
          "{} is a learner. Unless etcd's --max-learners allows another one, this member has to "
          "wait until {} is promoted or removed",
          name, name));
    }
    if (each.member.is_learner || each.member.name.empty()) continue;
    if (IsFalseVoter(local, cluster, each.member)) {
      warnings.push_back(fmt::format(
          "{} is listed as a voter, but is a learner in Raft: run rejoin on it afterwards", name));
    } else if (!cluster.FollowsLeader(each)) {
      warnings.push_back(
          fmt::format("{} is down too. Older etcd releases refuse to add a member until the "
                      "unreachable member is back or removed",
                      name));
    } else if (cluster.IsCorrupt(each.member.id)) {
      warnings.push_back(
          fmt::format("{} has a CORRUPT alarm: run rejoin on that member afterwards", name));
    }
  }
  if (!local.site.quota && cluster.leader().status->db_size >= node::kDefaultQuota) {
    warnings.push_back(fmt::format(
        "this node's --quota-backend-bytes is unknown. It must be above {}, and the default is not",
        FormatSize(cluster.leader().status->db_size)));
  }
  if (cluster.IsCorrupt(0)) {
    warnings.emplace_back(
        "a CORRUPT alarm has no member ID: run `etcdctl alarm disarm` once all hashes are equal");
  }
  return warnings;
}

}  // namespace

const ClusterMember* FindOwnMember(const LocalMember& local, const Cluster& cluster) {
  const auto own = causes::FindOwnEntry(local, AsClusterToJoin(cluster));
  return own ? cluster.Find(own->id) : nullptr;
}

bool HasSameIds(const LocalMember& local, const Cluster& cluster) {
  if (local.cluster_id != 0 && local.cluster_id != cluster.id) return false;
  // A restore from a snapshot can reproduce all IDs, but it starts with a short Raft log.
  const MemberStatus& leader = *cluster.leader().status;
  if (local.commit_index > leader.commit_index || local.term > leader.term ||
      local.revision > leader.revision) {
    return false;
  }
  const auto is_listed = [&](std::uint64_t id) { return cluster.Find(id) != nullptr; };
  return std::ranges::count_if(local.others, is_listed, &raftlog::Member::id) >=
         (is_listed(local.id) ? 1 : 2);
}

causes::RejoinFacts GatherFacts(const LocalMember& local, const Cluster& cluster,
                                const ClusterMember* own) {
  causes::RejoinFacts facts = causes::GatherRejoinFacts(
      local, AsClusterToJoin(cluster), own != nullptr ? std::optional(own->member) : std::nullopt);
  const std::string& endpoint = cluster.leader().endpoint;
  node::Node host = local.host;
  // Members on one machine differ in their ports.
  if (host.clients && IsLoopback(endpoint)) host.clients->listen_urls = {endpoint};
  facts.etcdctl = node::Format(node::ResolveEtcdctl(host, endpoint));
  facts.is_etcdctl_portable = node::IsEtcdctlPortable(local.host);
  if (own != &cluster.leader()) facts.etcdctl_on = causes::NameOf(cluster.leader().member);
  facts.rejoin = local.command;
  return facts;
}

bool HasQuorumWithOneMoreVoter(const causes::RejoinFacts& facts) {
  const auto voters = std::ranges::count_if(facts.others, causes::VotesInRaft) + 1;
  return std::cmp_greater(2 * LiveVoters(facts).size(), voters);
}

Result<Plan> MakePlan(const LocalMember& local, const Cluster& cluster, Health health) {
  const ClusterMember* const own = FindOwnMember(local, cluster);
  const std::uint64_t own_id = own != nullptr ? own->member.id : 0;
  causes::RejoinFacts facts = GatherFacts(local, cluster, own);
  facts.is_healthy = Fact::Observed(health == Health::kHealthy);
  Plan plan;
  plan.name = facts.name;
  plan.peer_urls = causes::PeerUrlsToRejoinWith(facts);
  plan.listed = facts.listed;
  plan.phase = causes::PhaseOf(facts);
  plan.warnings = FindWarnings(local, cluster, own_id);
  if (const Status allowed = causes::MayRejoin(facts); !allowed) {
    if (allowed.error().code != causes::kMemberInTheWay) return Fail(allowed.error());
    plan.warnings.push_back(
        fmt::format("this member has to wait for another one to join; {}", allowed.error().hint));
  }
  if (plan.peer_urls.empty()) {
    return Fail(ErrorKind::kUsage, "no-peer-url",
                "rejoin: cannot identify this member from its data or the node's configuration",
                "add --name and --peer-url, with etcd's --name and --initial-advertise-peer-urls");
  }
  plan.cluster_id = cluster.id;
  plan.voters = LiveVoters(facts);
  plan.adds_voter = facts.is_raft_learner.is_yes() && HasQuorumWithOneMoreVoter(facts);
  for (const raftlog::Member& voter : plan.voters) {
    if (cluster.IsCorrupt(voter.id)) plan.corrupt_voters.insert(voter.id);
  }
  plan.was_serving = health != Health::kDown || facts.is_raft_learner.is_yes();
  plan.leader = cluster.leader().member;
  plan.db_size = cluster.leader().status->db_size;
  plan.has_data = local.has_data;
  plan.kills_etcd = local.is_running && !plan.continues();
  plan.reason = DescribeReason(local, cluster, own, health, plan.phase);
  return plan;
}

}  // namespace rescue::rejoin
