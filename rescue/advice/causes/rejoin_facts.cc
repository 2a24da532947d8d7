#include "rescue/advice/causes/rejoin_facts.h"

namespace rescue::causes {
namespace {

ClusterPeer PeerAt(const Situation& s, const raftlog::Member& listed) {
  ClusterPeer peer{.member = listed};
  const auto state = std::ranges::find_if(s.others, [&](const MemberState& other) {
    return FindByAddress({listed}, other.member) != nullptr;
  });
  if (state == s.others.end()) return peer;
  peer.is_leader = state->is_leader;
  peer.problem = state->reason;
  peer.responds = Runs(*state).is_yes() && state->cluster_id == s.home->cluster_id;
  if (state->is_peer_port_blocked) peer.peer_port_responds = Fact::No();
  if (state->reach == Reach::kHasLeader) {
    peer.follows_leader =
        Fact::Observed(state->cluster_id == s.home->cluster_id &&
                       (state->members.empty() || FindByAddress(state->members, s.home->member)));
  } else if (state->reach == Reach::kNoLeader || Runs(*state).is_no()) {
    peer.follows_leader = Fact::No();
  }
  return peer;
}

JoiningMember JoiningMemberOf(const Situation& s) {
  JoiningMember local;
  local.name = s.configuration.name.empty() ? s.self.member.name : s.configuration.name;
  local.is_configured = !s.site.advertised_peer_urls.empty();
  local.peer_urls = local.is_configured ? s.site.advertised_peer_urls : s.self.member.peer_urls;
  local.id = s.self.member.id;
  local.cluster_id = s.data.cluster_id;
  if (s.has_data()) local.in_data = s.self.member;
  local.false_voters = {s.data.hidden_learners.begin(), s.data.hidden_learners.end()};
  local.is_damaged = s.data.corruption.any() || s.access.has_rejoin_guard;
  local.is_alone = s.data.summary.alone;
  local.has_marker = !s.access.rejoin_markers.empty();
  local.site = s.site;
  return local;
}

std::vector<etcd::Alarm> AlarmsInData(const Situation& s) {
  std::vector<etcd::Alarm> alarms;
  if (s.data.alarms.no_space) alarms.push_back({0, etcd::AlarmType::kNoSpace});
  for (const std::uint64_t id : s.data.alarms.corrupt) {
    alarms.push_back({id, etcd::AlarmType::kCorrupt});
  }
  return alarms;
}

ClusterToJoin HomeCluster(const Situation& s) {
  ClusterToJoin cluster = {.id = s.home->cluster_id, .state = s.home->cluster};
  // A member that responds only on its client port gives neither its cluster ID nor its list.
  if (cluster.id == 0) cluster.id = s.data.cluster_id;
  Members list = s.home->members;
  if (list.empty()) {
    list = {s.self.member};
    for (const MemberState& other : s.others) list.push_back(other.member);
    // Situation has corrected these roles, and GatherRejoinFacts expects them as listed.
    for (raftlog::Member& member : list) {
      if (compat::Contains(s.data.hidden_learners, member.id)) member.is_learner = false;
    }
  }
  for (const raftlog::Member& listed : list) cluster.members.push_back(PeerAt(s, listed));
  // The alarms in the data of a member that is down may have been disarmed since.
  if (s.serves && compat::Contains(s.leading, s.home->member)) {
    cluster.state.alarms = AlarmsInData(s);
  }
  return cluster;
}

}  // namespace

RejoinFacts FactsForRejoin(const Situation& s) {
  const JoiningMember local = JoiningMemberOf(s);
  const ClusterToJoin cluster = HomeCluster(s);
  RejoinFacts facts = GatherRejoinFacts(local, cluster, FindOwnEntry(local, cluster));
  const bool asks_leader = s.home->is_leader && !s.commands.etcdctl_of_leader.empty();
  facts.etcdctl = asks_leader ? s.commands.etcdctl_of_leader : s.commands.etcdctl_of_others;
  facts.is_corrupt_member_hidden =
      cluster.state.needs_login.is_yes() && cluster.state.alarms && s.data.alarms.corrupt.empty() &&
      compat::Contains(*cluster.state.alarms, etcd::Alarm{0, etcd::AlarmType::kCorrupt});
  facts.has_etcdctl = s.commands.has_etcdctl;
  facts.is_etcdctl_portable = s.commands.is_etcdctl_portable;
  facts.etcdctl_on = NameOf(s.home->member);
  return facts;
}

}  // namespace rescue::causes
