#include "rescue/live/cluster/running_copies.h"

#include "rescue/advice/causes/local_copies.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/live/cluster/cluster_state.h"
#include "rescue/live/cluster/member_client.h"
#include "rescue/live/cluster/member_hashes.h"
#include "rescue/live/cluster/running_member.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToTellPosition{3};

bool MayHaveParted(const Peer& peer, const causes::Observations& seen) {
  return peer.member.id == 0 || peer.cluster_id != seen.data.cluster_id ||
         !compat::Contains(peer.members, seen.self.member.id, &raftlog::Member::id);
}

bool AreInSameCluster(const causes::MemberState& a, const causes::MemberState& b) {
  return a.reach == b.reach && a.cluster_id == b.cluster_id &&
         std::ranges::is_permutation(a.members, b.members, {}, &raftlog::Member::id,
                                     &raftlog::Member::id);
}

// Such a member is told to rejoin, unless its keys show that it has the better copy.
bool HasHashOfItsOwn(const causes::Observations& seen) {
  const auto same_data = [&](const causes::MemberState& other) {
    return causes::HaveSameData(seen.self, other);
  };
  return std::ranges::any_of(seen.others, &Fact::is_no, same_data) &&
         std::ranges::none_of(seen.others, &Fact::is_yes, same_data);
}

// Returns the keys on this machine that have to be compared with the member's, or null.
const etcd::KeyIndex* FindKeysToCompare(const causes::MemberState& other,
                                        observe::Observation& observation) {
  const causes::Observations& seen = observation.seen;
  if (observation.has_data()) {
    const etcd::Relation relation = causes::Weigh(causes::OwnCopy(seen), other).parting.relation;
    // A corrupt member is replaced in any case, and rejoin compares its keys.
    const bool is_open = (relation == etcd::Relation::kUnknown || HasHashOfItsOwn(seen)) &&
                         !seen.data.corruption.any();
    if (is_open || relation == etcd::Relation::kForked) {
      observation.ReadKeys();
      return seen.data.summary.keys.get();
    }
  }
  for (const causes::OtherCopy& copy : seen.copies) {
    if (copy.data.keys && (!copy.is_given_up || !observation.has_data()))
      return copy.data.keys.get();
  }
  return nullptr;
}

// This reads the whole WAL, so it is done only if this member seems to have keys of its own.
void RuleOutLeadersWrites(const causes::MemberState& other, observe::Observation& observation) {
  const etcd::Parting parting = causes::Weigh(causes::OwnCopy(observation.seen), other).parting;
  if (parting.is_explained || etcd::JudgeLoss(parting).lost_objects == 0) return;
  etcd::MarkSupersededWrites(*observation.target.data, *observation.findings, *other.data,
                             observation.seen.data.summary);
}

void CompareWithMember(const Peer& peer, causes::MemberState& other,
                       observe::Observation& observation) {
  const TlsFiles files = ClientTlsFiles(observation.target);
  EtcdClient quick({LoadTlsForProbe(files), {}, {}}, kToTellPosition);
  etcd::Copy copy = etcd::CopyAtRevision("", other.revision.value_or(0), other.cluster_id);
  copy.member_id = peer.member.id;
  const auto url = std::ranges::find_if(peer.client_urls, [&](const std::string& candidate) {
    AskPosition(quick, candidate, copy);
    return copy.last_index != 0;
  });
  other.are_keys_hidden = url == peer.client_urls.end() || quick.lacks_login();
  if (url == peer.client_urls.end() || copy.revision == 0) return;
  other.revision = copy.revision;
  other.data = copy;
  const etcd::KeyIndex* const local =
      quick.lacks_login() ? nullptr : FindKeysToCompare(other, observation);
  // Without the keys, the relation stays unknown.
  EtcdClient patient({LoadTlsForProbe(files), {}, {}});
  if (local != nullptr) {
    const Status read = AskKeys(patient, *url, *local, copy);
    if (read) {
      other.data = std::move(copy);
    } else if (read.error().kind == ErrorKind::kDataDamaged) {
      other.fault = "has a corrupt database";
    }
  }
  other.are_keys_hidden = other.are_keys_hidden || patient.lacks_login();
  RuleOutLeadersWrites(other, observation);
}

}  // namespace

void CompareWithClusters(const MemberSurvey& survey, observe::Observation& observation) {
  causes::Observations& seen = observation.seen;
  if (!observation.has_data() && seen.copies.empty()) return;
  const bool serves = seen.self.reach == causes::Reach::kHasLeader || seen.process.commits;
  // The leader knows most. A follower must have confirmed a read, or it may lag.
  for (const bool is_leader : {true, false}) {
    for (std::size_t i = 0; i < survey.others.size(); ++i) {
      causes::MemberState& other = seen.others[i];
      if (other.reach != causes::Reach::kHasLeader || other.data || !other.fault.empty() ||
          other.cluster_id == 0 || other.is_leader != is_leader ||
          !(is_leader || other.reads.is_yes()) ||
          (serves && !MayHaveParted(survey.others[i], seen) && !HasHashOfItsOwn(seen))) {
        continue;
      }
      CompareWithMember(survey.others[i], other, observation);
      for (causes::MemberState& each : seen.others) {
        if (!other.data || each.data || !AreInSameCluster(each, other)) continue;
        each.data = other.data;
        each.revision = other.revision;
      }
    }
  }
}

void AskRevisions(const datadir::Target& target, const MemberSurvey& survey,
                  causes::Observations& seen) {
  const bool has_data = seen.data.state == causes::DataState::kPresent;
  const bool has_set_aside = !seen.copies.empty();
  for (std::size_t i = 0; i < survey.others.size(); ++i) {
    const Peer& peer = survey.others[i];
    causes::MemberState& other = seen.others[i];
    if (peer.contact != Contact::kAnswered || other.revision) continue;
    if ((has_data && MayHaveParted(peer, seen)) || (has_set_aside && peer.has_leader.is_yes())) {
      other.revision = AskRevision(target, peer, seen.data.size);
    }
  }
}

void AskRevisionOfSmallCluster(const datadir::Target& target, const MemberSurvey& survey,
                               causes::Observations& seen) {
  constexpr std::uint64_t kSmallDatabase = 64 * kMiB;
  const auto peer = std::ranges::find_if(survey.others, [](const Peer& it) {
    return it.contact == Contact::kAnswered && it.has_leader.is_yes();
  });
  if (peer == survey.others.end()) return;
  if (AskClusterState(target, *peer).db_size.value_or(0) > kSmallDatabase) return;
  seen.others[static_cast<std::size_t>(peer - survey.others.begin())].revision =
      AskRevision(target, *peer, kSmallDatabase);
}

}  // namespace rescue::live
