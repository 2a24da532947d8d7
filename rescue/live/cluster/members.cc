#include "rescue/live/cluster/members.h"

#include "rescue/common/base/side_by_side.h"
#include "rescue/live/cluster/cluster_state.h"
#include "rescue/live/cluster/member_checks.h"
#include "rescue/live/cluster/member_hashes.h"
#include "rescue/live/cluster/peer_probe.h"

namespace rescue::live {
namespace {

using causes::Reach;

Reach ReachOf(const Peer& peer) {
  if (peer.has_leader.is_yes()) return Reach::kHasLeader;
  if (peer.has_leader.is_no()) return Reach::kNoLeader;
  switch (peer.contact) {
    case Contact::kUnknown:
      return peer.is_unresolved    ? Reach::kUnresolved
             : peer.is_unreachable ? Reach::kUnreachable
                                   : Reach::kNotProbed;
    case Contact::kRefused:
      return Reach::kDown;
    case Contact::kNoAnswer:
      return Reach::kNoAnswer;
    case Contact::kRejected:
    case Contact::kAnswered:
      break;
  }
  return Reach::kAlive;
}

causes::MemberState StateOf(const Peer& peer, bool is_outside, bool is_from_elsewhere) {
  causes::MemberState state{.member = peer.member,
                            .reach = ReachOf(peer),
                            .reason = peer.problem,
                            .cluster_id = peer.cluster_id,
                            .members = peer.members,
                            .is_leader = peer.is_leader.is_yes(),
                            .is_on_this_machine = peer.is_on_this_machine};
  state.is_peer_port_blocked =
      !is_from_elsewhere && peer.contact <= Contact::kRefused && !peer.has_leader.is_unknown();
  state.is_listed_at_loopback = peer.is_listed_at_loopback;
  if (peer.read == ReadCheck::kConfirmed) state.reads = Fact::Yes();
  if (state.reason.empty() && state.reach == Reach::kAlive) {
    state.reason = "did not confirm a leader in time";
  }
  if (is_outside && state.reach <= Reach::kDown) {
    state.reach = Reach::kNotProbed;
    state.reason = "etcd runs in another network namespace";
  } else if (is_from_elsewhere && state.reach == Reach::kUnreachable) {
    state.reach = Reach::kNotProbed;
    state.reason = "no response from here, where a network policy may apply";
  }
  return state;
}

// Returns the hash of the stopped member's database, if it can be compared with `theirs`.
std::optional<causes::KeyHash> HashOnDisk(const datadir::Target& target,
                                          const etcd::Findings& findings,
                                          const causes::KeyHash& theirs) {
  if (theirs.revision > findings.backend->latest.main) return std::nullopt;
  const auto file = target.data->Open(findings.backend_path);
  const auto database = file ? bolt::Database::Open(**file) : Fail(file.error());
  if (!database) return std::nullopt;
  const bool is_compacted_alike = theirs.compact_revision == findings.backend->compacted;
  etcd::HashOptions options;
  options.revision = theirs.revision;
  if (!is_compacted_alike) options.compact_revision = theirs.compact_revision;
  const auto own = etcd::HashKeySpace(*database, options);
  // A compaction that is only simulated can prove that two hashes are equal, but not the opposite.
  if (!own || (!is_compacted_alike && own->hash != theirs.hash)) return std::nullopt;
  return causes::KeyHash{theirs.revision, theirs.compact_revision, own->hash};
}

// Starting this member would give the waiting one its quorum, whatever history that one has.
void HashBesideWaitingMember(const datadir::Target& target, const etcd::Findings& findings,
                             const MemberSurvey& survey, causes::Observations& seen) {
  const auto peer = std::ranges::find_if(survey.others, [&](const Peer& it) {
    return it.contact == Contact::kAnswered && it.member.id != 0 &&
           it.cluster_id == seen.data.cluster_id;
  });
  if (peer == survey.others.end()) return;
  const auto ask = [&](std::uint64_t revision) {
    return HashIntactMember(target, *peer, revision, seen.data.size);
  };
  auto theirs = ask(0);
  const std::uint64_t own_revision = findings.backend->latest.main;
  if (theirs && theirs->revision > own_revision) theirs = ask(own_revision);
  causes::MemberState& other = seen.others[static_cast<std::size_t>(peer - survey.others.begin())];
  if (!theirs) {
    // A member in a crash loop may have exited since the probe.
    const Peer now = ProbePeers(target, {}, {peer->member}).front();
    if (now.contact == Contact::kRefused)
      other = StateOf(now, /*is_outside=*/false, survey.is_from_elsewhere);
    return;
  }
  other.hash = theirs;
  seen.self.hash = HashOnDisk(target, findings, *theirs);
}

// After a forced new cluster, two clusters have the same ID.
bool ListEachOther(const std::vector<Peer>& peers) {
  return std::ranges::all_of(peers, [&](const Peer& peer) {
    return std::ranges::all_of(peers, [&](const Peer& other) {
      return compat::Contains(peer.members, other.member.id, &raftlog::Member::id);
    });
  });
}

}  // namespace

void TakeSurvey(const MemberSurvey& survey, bool is_outside, causes::Observations& seen) {
  seen.self = survey.local ? StateOf(*survey.local, is_outside, survey.is_from_elsewhere)
                           : causes::MemberState();
  seen.self.member = survey.self;
  seen.is_dns_down = survey.is_dns_down && !is_outside;
  seen.endpoint_problem = survey.endpoint_problem;
  seen.others.clear();
  for (const auto* peers : {&survey.others, &survey.skipped}) {
    for (const Peer& peer : *peers) {
      seen.others.push_back(StateOf(peer, is_outside, survey.is_from_elsewhere));
      seen.others.back().is_named =
          peer.cluster_id != 0 && compat::Contains(survey.named_clusters, peer.cluster_id);
    }
  }
}

void CheckService(const datadir::Target& target, const MemberSurvey& survey,
                  causes::Observations& seen) {
  const auto serves = [&] { return seen.self.reach == Reach::kHasLeader || seen.process.commits; };
  const bool is_with_others = std::ranges::any_of(seen.others, [](const auto& other) {
    return other.member.id != 0 && other.reach == Reach::kHasLeader;
  });
  const bool may_serve = serves() || (is_with_others && seen.self.reach == Reach::kAlive);
  if (may_serve && survey.local && seen.self.reach > Reach::kDown) {
    seen.self.reads = ConfirmRead(target, *survey.local);
    if (seen.self.reads.is_yes()) {
      seen.self.reach = Reach::kHasLeader;
      if (IgnoresClients(target, *survey.local)) seen.self.reads = Fact::No();
    }
  }
  // A member that is merely slow gets as much time as the local one.
  for (std::size_t i = 0; serves() && i < survey.others.size(); ++i) {
    causes::MemberState& other = seen.others[i];
    if (other.reach != Reach::kAlive || other.member.is_learner) continue;
    other.reads = ConfirmRead(target, survey.others[i]);
    if (other.reads.is_yes()) other.reach = Reach::kHasLeader;
  }
}

bool AskClusterStates(const datadir::Target& target, const MemberSurvey& survey,
                      causes::Observations& seen) {
  std::vector<std::size_t> asked;
  for (std::size_t i = 0; i < survey.others.size(); ++i) {
    if (seen.others[i].reach == Reach::kHasLeader) asked.push_back(i);
  }
  if (asked.empty()) return false;
  SideBySide(asked.size(), [&](std::size_t i) {
    seen.others[asked[i]].cluster = AskClusterState(target, survey.others[asked[i]]);
  });
  return true;
}

void CompareHashes(const datadir::Target& target, const etcd::Findings& findings,
                   const MemberSurvey& survey, causes::Observations& seen) {
  std::vector<Peer> peers;
  std::vector<causes::MemberState*> states;
  const auto is_voter = [&](const Peer& peer) {
    return !peer.member.is_learner && !compat::Contains(seen.data.hidden_learners, peer.member.id);
  };
  for (std::size_t i = 0; i < survey.others.size(); ++i) {
    const Peer& peer = survey.others[i];
    const bool is_related = seen.data.cluster_id == 0 || peer.cluster_id == seen.data.cluster_id;
    if (peer.contact == Contact::kAnswered && seen.others[i].reach == Reach::kHasLeader &&
        is_related && is_voter(peer)) {
      peers.push_back(peer);
      states.push_back(&seen.others[i]);
    }
  }
  const bool is_intact = findings.backend && !seen.data.corruption.any();
  if (peers.empty()) {
    if (is_intact && !seen.process.is_running)
      HashBesideWaitingMember(target, findings, survey, seen);
    return;
  }
  const bool answers = survey.local && survey.local->contact == Contact::kAnswered;
  if (is_intact && answers) {
    peers.push_back(*survey.local);
    // A learner is compared too, but does not count towards the quorum.
    peers.back().member.is_learner = !is_voter(*survey.local);
    states.push_back(&seen.self);
  }
  // The database was read before the members confirmed their reads, so they must have its revision.
  // For the revision of a compaction, etcd returns the hash that it cached then. It never caches 0.
  const auto& backend = findings.backend;
  const std::uint64_t revision =
      backend && backend->latest.main > backend->compacted ? backend->latest.main : 0;
  HashComparison comparison(target, peers, seen.data.size);
  comparison.Hash(revision);
  if (is_intact && answers && seen.self.reads.is_yes() && ListEachOther(peers))
    comparison.FindDivergence();
  const std::vector<MemberHash>& hashes = comparison.results();
  const bool has_diverged = std::ranges::any_of(
      hashes, [](const MemberHash& it) { return it.lacked_revision.has_value(); });
  for (std::size_t i = 0; i < states.size(); ++i) {
    states[i]->hash = hashes[i].hash;
    states[i]->lacked_revision = hashes[i].lacked_revision;
    if (states[i]->reads.is_yes() || states[i]->is_leader || has_diverged)
      states[i]->revision = hashes[i].revision;
    states[i]->fault = hashes[i].fault;
    if (!hashes[i].has_stopped) continue;
    states[i]->reach = Reach::kNoAnswer;
    states[i]->reads = Fact::No();
    states[i]->reason = "no answer to a read";
  }
  if (is_intact && !seen.process.is_running && states.front()->hash) {
    seen.self.hash = HashOnDisk(target, findings, *states.front()->hash);
  }
}

}  // namespace rescue::live
