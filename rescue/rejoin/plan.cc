#include "rescue/rejoin/plan.h"

#include "rescue/etcd/inspect/findings.h"
#include "rescue/report/steps.h"

namespace rescue::rejoin {
namespace {

constexpr unsigned kFirstWithLearners = 3004;

std::vector<raftlog::Member> LiveVoters(const Cluster& cluster, std::uint64_t own_id) {
  std::vector<raftlog::Member> voters;
  for (const ClusterMember& each : cluster.members) {
    if (each.member.id != own_id && !each.member.is_learner && cluster.FollowsLeader(each)) {
      voters.push_back(each.member);
    }
  }
  return voters;
}

std::size_t CountVoters(const Cluster& cluster) {
  return static_cast<std::size_t>(std::ranges::count_if(
      cluster.members, [](const ClusterMember& each) { return !each.member.is_learner; }));
}

Status CheckAlarms(const Cluster& cluster, std::uint64_t own_id) {
  if (std::ranges::contains(cluster.alarms, etcd::AlarmType::kNoSpace, &etcd::Alarm::type)) {
    return Fail(ErrorKind::kRefused, "cluster-alarm",
                "rejoin: the cluster has a NOSPACE alarm, and a new member would copy the "
                "oversized database",
                "compact, defragment and disarm the alarm first; `etcd-rescue next` on a running "
                "member prints the commands");
  }
  if (cluster.leader_id == own_id || !cluster.IsCorrupt(cluster.leader_id)) return {};
  const std::string leader = report::NameOf(cluster.leader().member);
  return Fail(ErrorKind::kRefused, "cluster-alarm",
              fmt::format("rejoin: the leader {} has a CORRUPT alarm, and this member would copy "
                          "its data",
                          leader),
              fmt::format("run `etcd-rescue diagnose` on {}", leader));
}

// Returns the cluster's version, which is that of its oldest member, as MinorOf does.
unsigned VersionOf(const Cluster& cluster) {
  unsigned oldest = std::numeric_limits<unsigned>::max();
  for (const ClusterMember& each : cluster.members) {
    if (each.status) oldest = std::min(oldest, etcd::MinorOf(each.status->version));
  }
  return oldest;
}

Status CheckHasLearners(const Cluster& cluster) {
  const unsigned version = VersionOf(cluster);
  if (version == 0 || version >= kFirstWithLearners) return {};
  return Fail(ErrorKind::kRefused, "version-too-old",
              fmt::format("rejoin: {} does not support learners", etcd::ReleaseOf(version)),
              "replace the member with `etcdctl member remove` and `etcdctl member add`");
}

std::string DescribeReason(const LocalMember& local, const Cluster& cluster,
                           const ClusterMember* own, Health health) {
  if (health == Health::kCorrupt)
    return "this member's data differs from that of the other members";
  if (health == Health::kLagging) return "this member is not catching up with the leader";
  if (!local.has_data) return "this member has no data";
  if (local.cluster_id != 0 && local.cluster_id != cluster.id) {
    return "this member's data belongs to another cluster";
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
    const std::string name = report::NameOf(each.member);
    if (each.member.is_learner) {
      warnings.push_back(
          fmt::format("{} is joining the cluster; this member has to wait for its turn", name));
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
  if (cluster.IsCorrupt(0)) {
    warnings.emplace_back(
        "a CORRUPT alarm has no member ID: run `etcdctl alarm disarm` once all hashes are equal");
  }
  return warnings;
}

}  // namespace

const ClusterMember* FindOwnMember(const LocalMember& local, const Cluster& cluster) {
  const auto only = [&](const auto& matches) -> const ClusterMember* {
    if (std::ranges::count_if(cluster.members, matches) != 1) return nullptr;
    return &*std::ranges::find_if(cluster.members, matches);
  };
  const ClusterMember* const by_id = cluster.Find(local.id);
  const ClusterMember* const by_name = only([&](const ClusterMember& each) {
    return !local.name.empty() && each.member.name == local.name;
  });
  if (!local.is_configured && by_id != nullptr && by_id == by_name) return by_id;
  const ClusterMember* const by_url = only(
      [&](const ClusterMember& each) { return SharesUrl(each.member.peer_urls, local.peer_urls); });
  if (by_url != nullptr) return by_url;
  // Names need not be unique, so a member that responds at another address is another member.
  const bool is_elsewhere =
      by_name != nullptr && by_name != by_id && by_name->status && !local.peer_urls.empty();
  if (by_name != nullptr && !is_elsewhere) return by_name;
  return local.is_configured || !local.name.empty() ? nullptr : by_id;
}

bool SharesHistory(const LocalMember& local, const Cluster& cluster) {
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

Status CheckQuorum(const Cluster& cluster, std::uint64_t own_id) {
  const std::size_t voters = CountVoters(cluster);
  const std::size_t live = LiveVoters(cluster, own_id).size();
  if (2 * live > voters) return {};
  std::string message = fmt::format(
      "rejoin: without this member, {} of {} voters are up, which is not a quorum", live, voters);
  for (const ClusterMember& each : cluster.members) {
    if (each.member.id == own_id || !each.error) continue;
    message += fmt::format("; {}: {}", report::NameOf(each.member), each.error->message);
  }
  return Fail(ErrorKind::kRefused, "no-quorum", message,
              "start the other members first. If those members are lost, run `etcd-rescue plan` on "
              "the member with the newest data");
}

std::unexpected<Error> OnlyMember() {
  return Fail(ErrorKind::kRefused, "only-member",
              "rejoin: this is the only member, so there is no cluster to copy the data from",
              "run `etcd-rescue diagnose` to find out how to repair this member from its own data. "
              "If the cluster runs on other machines, specify one of its members with --endpoints");
}

Result<Plan> MakePlan(const LocalMember& local, const Cluster& cluster, Health health) {
  const ClusterMember* const own = FindOwnMember(local, cluster);
  const std::uint64_t own_id = own != nullptr ? own->member.id : 0;
  Plan plan;
  plan.name = local.name;
  plan.peer_urls = local.peer_urls;
  if (own != nullptr) {
    plan.listed = own->member;
    if (plan.name.empty()) plan.name = own->member.name;
    if (!local.is_configured) plan.peer_urls = own->member.peer_urls;
    // A learner that was added by hand only needs its promotion, too.
    plan.continues = own_id == local.id && !local.is_damaged &&
                     (local.is_new || (own->member.is_learner && local.is_running));
    if (!own->member.is_learner && CountVoters(cluster) == 1) return OnlyMember();
  }
  if (plan.peer_urls.empty()) {
    return Fail(ErrorKind::kUsage, "no-peer-url",
                "rejoin: cannot identify this member from its data or the node's configuration",
                "add --name and --peer-url, with etcd's --name and --initial-advertise-peer-urls");
  }
  if (!plan.continues) {
    if (health == Health::kHealthy) {
      return Fail(ErrorKind::kRefused, "member-healthy",
                  fmt::format("rejoin: {} is a healthy member with the same data as the others",
                              Printable(plan.name, 40)),
                  "nothing needs to be done here. To move this member into another cluster, "
                  "specify a member of that cluster with --endpoints");
    }
    RETURN_IF_ERROR(CheckQuorum(cluster, own_id));
    RETURN_IF_ERROR(CheckAlarms(cluster, own_id));
    RETURN_IF_ERROR(CheckHasLearners(cluster));
  }
  plan.cluster_id = cluster.id;
  plan.voters = LiveVoters(cluster, own_id);
  for (const raftlog::Member& voter : plan.voters) {
    if (cluster.IsCorrupt(voter.id)) plan.corrupt_voters.insert(voter.id);
  }
  plan.was_serving = health != Health::kDown;
  plan.leader = cluster.leader().member;
  plan.db_size = cluster.leader().status->db_size;
  plan.has_data = local.has_data;
  plan.kills_etcd = local.is_running && !plan.continues;
  plan.reason = plan.continues ? "this member has already been added, but has not been verified yet"
                               : DescribeReason(local, cluster, own, health);
  plan.warnings = FindWarnings(local, cluster, own_id);
  return plan;
}

}  // namespace rescue::rejoin
