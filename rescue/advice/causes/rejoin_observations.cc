#include "rescue/advice/causes/rejoin_observations.h"

namespace rescue::causes {
namespace {

// Returns null unless exactly one member matches.
const ClusterPeer* FindOnlyPeer(const ClusterToJoin& cluster,
                                const std::function<bool(const raftlog::Member&)>& matches) {
  if (std::ranges::count_if(cluster.members, matches, &ClusterPeer::member) != 1) return nullptr;
  return &*std::ranges::find_if(cluster.members, matches, &ClusterPeer::member);
}

const ClusterPeer* FindOwnPeer(const JoiningMember& local, const ClusterToJoin& cluster) {
  const ClusterPeer* const by_id = FindOnlyPeer(
      cluster, [&](const raftlog::Member& each) { return local.id != 0 && each.id == local.id; });
  const ClusterPeer* const by_name = FindOnlyPeer(cluster, [&](const raftlog::Member& each) {
    return !local.name.empty() && each.name == local.name;
  });
  if (!local.is_configured && by_id != nullptr && by_id == by_name) return by_id;
  const ClusterPeer* const by_url = FindOnlyPeer(cluster, [&](const raftlog::Member& each) {
    return HaveCommonUrl(each.peer_urls, local.peer_urls);
  });
  if (by_url != nullptr) return by_url;
  // Names need not be unique, so a member that responds at another address is another member.
  const bool is_elsewhere =
      by_name != nullptr && by_name != by_id && by_name->responds && !local.peer_urls.empty();
  if (by_name != nullptr && !is_elsewhere) return by_name;
  return local.is_configured || !local.name.empty() ? nullptr : by_id;
}

}  // namespace

std::optional<raftlog::Member> FindOwnEntry(const JoiningMember& local,
                                            const ClusterToJoin& cluster) {
  const ClusterPeer* const own = FindOwnPeer(local, cluster);
  return own == nullptr ? std::nullopt : std::optional(own->member);
}

RejoinFacts GatherRejoinFacts(const JoiningMember& local, const ClusterToJoin& cluster,
                              const std::optional<raftlog::Member>& own) {
  const ClusterState& state = cluster.state;
  const bool is_same_cluster = local.cluster_id == cluster.id;
  const auto is_false_voter = [&](const raftlog::Member& member) {
    const bool is_proven =
        is_same_cluster && !member.is_learner && local.false_voters.contains(member.id);
    return is_proven ? Fact::Yes() : Fact::Unknown();
  };
  const auto has_corrupt_alarm = [&](const raftlog::Member& member) {
    return state.alarms && member.id != 0 &&
           compat::Contains(*state.alarms, etcd::Alarm{member.id, etcd::AlarmType::kCorrupt});
  };

  RejoinFacts facts = {.name = local.name, .peer_urls = local.peer_urls, .listed = own};
  if (own) {
    if (facts.name.empty()) facts.name = own->name;
    if (!local.is_configured) facts.peer_urls = own->peer_urls;
    facts.is_raft_learner = is_false_voter(*own);
    // A restore can give a member that has yet to start the IDs of its old data. Started on that
    // data, it would overwrite the restored cluster.
    const bool has_run_in_other_cluster = own->name.empty() && own->client_urls.empty() &&
                                          local.in_data && !local.in_data->client_urls.empty();
    facts.has_data_of_listed = !has_run_in_other_cluster && is_same_cluster && local.id != 0 &&
                               own->id == local.id && !local.is_damaged && !local.is_alone &&
                               !has_corrupt_alarm(*own);
  }
  for (ClusterPeer other : cluster.members) {
    if (other.member == own) continue;
    other.has_corrupt_alarm = has_corrupt_alarm(other.member);
    other.is_raft_learner = is_false_voter(other.member);
    facts.others.push_back(std::move(other));
  }
  facts.data_id = local.id;
  facts.data_member = local.in_data;
  facts.has_marker = local.has_marker;
  facts.is_named_by_options = local.is_named_by_options;
  facts.serves_other_cluster = local.serves_other_cluster;
  facts.site = local.site;
  if (state.alarms) {
    facts.has_no_space_alarm = Fact::Observed(
        compat::Contains(*state.alarms, etcd::AlarmType::kNoSpace, &etcd::Alarm::type));
  }
  facts.leader_db_size = state.db_size;
  facts.cluster_version = state.version;
  return facts;
}

}  // namespace rescue::causes
