#include "rescue/live/cluster/running_copies.h"

#include "rescue/live/cluster/cluster_state.h"
#include "rescue/live/cluster/member_checks.h"

namespace rescue::live {

void AskRevisions(const datadir::Target& target, const MemberSurvey& survey,
                  causes::Observations& seen) {
  const bool has_data = seen.data.state == causes::DataState::kPresent;
  const bool has_set_aside = !seen.copies.empty();
  for (std::size_t i = 0; i < survey.others.size(); ++i) {
    const Peer& peer = survey.others[i];
    causes::MemberState& other = seen.others[i];
    if (peer.contact != Contact::kAnswered || other.revision) continue;
    const bool lists_this_member =
        std::ranges::contains(peer.members, seen.self.member.id, &raftlog::Member::id);
    const bool may_have_parted =
        peer.member.id == 0 || peer.cluster_id != seen.data.cluster_id || !lists_this_member;
    if ((has_data && may_have_parted) || (has_set_aside && peer.has_leader.is_yes())) {
      other.revision = HashMembers(target, {peer}, 0, seen.data.size).front().revision;
    }
  }
}

void AskRevisionOfSmallCluster(const datadir::Target& target, const MemberSurvey& survey,
                               causes::Observations& seen) {
  // The member reads its whole database to answer.
  constexpr std::uint64_t kSmallDatabase = 64 * kMiB;
  const auto peer = std::ranges::find_if(survey.others, [](const Peer& it) {
    return it.contact == Contact::kAnswered && it.has_leader.is_yes();
  });
  if (peer == survey.others.end()) return;
  if (AskClusterState(target, *peer).db_size.value_or(0) > kSmallDatabase) return;
  seen.others[static_cast<std::size_t>(peer - survey.others.begin())].revision =
      HashMembers(target, {*peer}, 0, kSmallDatabase).front().revision;
}

}  // namespace rescue::live
