#include "rescue/causes/rejoin_facts.h"

namespace rescue::causes {
namespace {

ClusterPeer PeerAt(const Situation& s, const raftlog::Member& listed) {
  ClusterPeer peer{.member = listed};
  const auto state = std::ranges::find_if(s.others, [&](const MemberState& other) {
    return FindByAddress({listed}, other.member) != nullptr;
  });
  if (s.serves) {
    peer.has_corrupt_alarm = std::ranges::contains(s.data.alarms.corrupt, listed.id);
    peer.is_raft_learner = Fact::Observed(std::ranges::contains(s.data.hidden_learners, listed.id));
  }
  if (state == s.others.end()) return peer;
  peer.is_leader = state->is_leader;
  peer.problem = state->reason;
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

}  // namespace

RejoinFacts FactsForRejoin(const Situation& s) {
  RejoinFacts facts;
  facts.name = s.configuration.name.empty() ? s.self.member.name : s.configuration.name;
  facts.peer_urls =
      s.site.advertised_peer_urls.empty() ? s.self.member.peer_urls : s.site.advertised_peer_urls;
  Members list = s.home->members;
  if (list.empty()) {
    list = {s.self.member};
    for (const MemberState& other : s.others) list.push_back(other.member);
  }
  const raftlog::Member* own = FindByAddress(list, {0, "", facts.peer_urls, {}});
  if (own == nullptr && s.configuration.new_peer_urls.empty()) {
    own = FindByAddress(list, s.self.member);
  }
  for (const raftlog::Member& listed : list) {
    if (&listed == own) {
      facts.listed = listed;
    } else {
      facts.others.push_back(PeerAt(s, listed));
    }
  }
  facts.data_id = s.self.member.id;
  if (s.has_data()) facts.data_member = s.self.member;
  // The alarms in the data of a member that is down may have been disarmed since.
  const bool is_current = s.serves && std::ranges::contains(s.leading, s.home->member);
  facts.has_no_space_alarm =
      is_current ? Fact::Observed(s.data.alarms.no_space) : s.home->has_no_space_alarm;
  facts.is_raft_learner =
      Fact::Observed(std::ranges::contains(s.data.hidden_learners, s.self.member.id));
  facts.site = s.site;
  facts.etcdctl = s.commands.etcdctl_of_others;
  facts.has_etcdctl = s.commands.has_etcdctl;
  facts.is_etcdctl_portable = s.commands.is_etcdctl_portable;
  facts.etcdctl_on = NameOf(s.home->member);
  return facts;
}

}  // namespace rescue::causes
