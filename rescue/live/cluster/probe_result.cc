#include "rescue/live/cluster/probe_result.h"

namespace rescue::live {
namespace {

// A firewall may refuse our connections and still let the members talk to each other. A member
// that has a leader proves it within this time.
constexpr std::chrono::milliseconds kToProveLeader{500};

// Orders the attempts at one member by how much they show. A refused connection counts only if
// every peer URL refused, and an unreachable one only if all names have resolved.
auto Rank(const Peer& answers) {
  const int contact =
      answers.contact == Contact::kRefused ? -1 : std::to_underlying(answers.contact);
  return std::tuple(contact, answers.read, !answers.is_leader.is_unknown(), answers.is_unresolved);
}

// Of equally good attempts the last one counts, because it is the most recent.
Peer BestAttempt(const MemberAnswers& answers, const ProbeScope& scope) {
  Peer best;
  best.problem = "peer URL unknown";
  for (const Peer& attempt : answers.attempts) {
    if (&attempt == answers.attempts.data() || Rank(attempt) >= Rank(best)) best = attempt;
  }
  best.member = answers.member;
  if (best.timed_out) {
    const std::chrono::duration<double> waited =
        std::chrono::floor<std::chrono::duration<int, std::ratio<1, 2>>>(scope.elapsed);
    best.problem = fmt::format("no response within {:g} s", waited.count());
  }
  return best;
}

// The voters of one member's cluster, counted by what the probe knows of them.
struct VoterCount {
  std::size_t all = 0;
  std::size_t answered = 0;
  std::size_t absent = 0;
  std::size_t followers = 0;  // they answered that they are not the leader
  bool has_claimant = false;  // one answered that it is the leader

  bool MajorityAnswered() const { return 2 * answered > all; }
  bool QuorumIsImpossible() const { return 2 * (all - absent) <= all; }
};

VoterCount CountVoters(const Peer& viewer, const std::vector<Peer>& peers, std::uint64_t self_id) {
  std::vector<raftlog::Member> members = viewer.members;
  if (members.empty()) {
    for (const Peer& peer : peers) members.push_back(peer.member);
    if (self_id == 0 || !compat::Contains(members, self_id, &raftlog::Member::id)) {
      members.emplace_back();
    }
  }
  const bool is_local = self_id != 0 && viewer.member.id == self_id;
  VoterCount count;
  for (const raftlog::Member& member : members) {
    if (member.is_learner) continue;
    ++count.all;
    const auto peer = std::ranges::find_if(
        peers, [&](const Peer& each) { return IsSameMember(each.member, member); });
    if (peer == peers.end()) continue;
    // What this machine cannot reach, its etcd cannot reach either.
    const bool is_cut_off = is_local && peer->contact == Contact::kUnknown && peer->is_unreachable;
    const bool is_foreign = peer->contact == Contact::kAnswered && viewer.cluster_id != 0 &&
                            peer->cluster_id != viewer.cluster_id;
    if (peer->contact == Contact::kRefused || is_cut_off || is_foreign) {
      ++count.absent;
    } else if (peer->contact >= Contact::kRejected) {
      ++count.answered;
      if (peer->is_leader.is_no()) ++count.followers;
      if (peer->is_leader.is_yes()) count.has_claimant = true;
    }
  }
  return count;
}

std::optional<bool> HasLeader(const Peer& peer, std::optional<bool> reports_leader,
                              const VoterCount& voters, const ProbeScope& scope) {
  if (peer.read == ReadCheck::kConfirmed) return true;
  if (peer.contact == Contact::kNoAnswer) return std::nullopt;
  if (peer.contact != Contact::kAnswered) return reports_leader;
  // A leader that has lost its majority claims to lead until its election timeout.
  const bool cluster_has_leader = voters.has_claimant && voters.MajorityAnswered();
  if (peer.read == ReadCheck::kUnsupported && cluster_has_leader && reports_leader != false) {
    return true;
  }
  if (voters.QuorumIsImpossible() && (scope.is_over || scope.elapsed >= kToProveLeader)) {
    return false;
  }
  if (!scope.is_over) return std::nullopt;
  if (cluster_has_leader && (peer.is_leader.is_yes() || reports_leader == true)) return true;
  if (reports_leader == false || voters.followers + voters.absent == voters.all) return false;
  return std::nullopt;
}

}  // namespace

std::vector<Peer> ConcludeProbe(const std::vector<MemberAnswers>& answers,
                                const ProbeScope& scope) {
  std::vector<Peer> peers;
  peers.reserve(answers.size());
  for (const MemberAnswers& member : answers) peers.push_back(BestAttempt(member, scope));
  for (std::size_t i = 0; i < peers.size(); ++i) {
    Peer& peer = peers[i];
    const VoterCount voters = CountVoters(peer, peers, scope.self_id);
    peer.has_leader = Fact::Observed(HasLeader(peer, answers[i].reports_leader, voters, scope));
  }
  return peers;
}

}  // namespace rescue::live
