#include "rescue/advice/causes/local_copies.h"

#include "rescue/advice/causes/names.h"

namespace rescue::causes {
namespace {

// This member's data is the first of the comparison, and `others` follow in their order.
etcd::Comparison CompareWithOwn(const Observations& seen,
                                const std::vector<const OtherCopy*>& others) {
  std::vector<etcd::Copy> copies = {OwnCopy(seen)};
  for (const OtherCopy* other : others) copies.push_back(other->data);
  return etcd::Compare(std::move(copies));
}

std::optional<etcd::KeySpaceHash> HashOf(const MemberState& member) {
  if (!member.hash) return std::nullopt;
  return etcd::KeySpaceHash{member.hash->hash, member.hash->revision,
                            member.hash->compact_revision};
}

etcd::LineageVerdict JudgeBeside(const etcd::Copy& own, const OtherCopy& other,
                                 const etcd::Parting& parting) {
  // A directory beside this one may hold another etcd, such as the one for events.
  const bool is_apart = other.is_outside && own.cluster_id != other.data.cluster_id &&
                        !HaveCommonUrl(own.peer_urls, other.data.peer_urls);
  return etcd::JudgeLineage(own, other.data, parting,
                            is_apart ? etcd::Tie::kNone : etcd::Tie::kUnknown);
}

// Until a restore by hand has taken a write, the operator may still prefer the old data.
bool IsRestoreInUse(const etcd::Copy& own, const etcd::Parting& parting,
                    const etcd::LineageVerdict& verdict) {
  return verdict.is_abandoned() && (own.serves || parting.first.writes.at_least > 0);
}

// Whether the current data, which is the first copy, may have to give way to one that was set aside.
bool MayGiveWay(const etcd::Copy& own, const etcd::Parting& parting,
                const etcd::LineageVerdict& verdict) {
  if (parting.first.total_writes == 0 || verdict.has_lost_data()) return true;
  if (own.replaced_cluster || IsRestoreInUse(own, parting, verdict)) return false;
  if (!etcd::IsRival(parting.Reversed())) return false;
  // A cluster that serves is otherwise questioned only beside a history that is not its own.
  if (own.serves) return verdict.is_in_doubt() && parting.differs && !parting.has_common_past;
  return parting.relation != etcd::Relation::kUnknown || parting.first.may_be_restore;
}

}  // namespace

etcd::Copy OwnCopy(const Observations& seen) {
  etcd::Copy own = seen.data.summary;
  own.label = "the current data";
  own.serves = seen.self.reach == Reach::kHasLeader || seen.process.commits;
  own.hash = HashOf(seen.self);
  own.is_beyond_repair = seen.data.repair.is_possible.is_no();
  if (seen.data.state == DataState::kUnknown) own.unreadable = "it cannot be read";
  return own;
}

etcd::Copy CopyOf(const MemberState& member) {
  etcd::Copy copy =
      member.data ? *member.data : etcd::CopyAtRevision("", *member.revision, member.cluster_id);
  copy.label = NameOf(member.member);
  copy.is_running = true;
  copy.serves = member.reach == Reach::kHasLeader;
  copy.hash = HashOf(member);
  if (!member.members.empty()) etcd::SetMembers(copy, member.member, member.members);
  return copy;
}

Balance Weigh(etcd::Copy own, const MemberState& other) {
  if (!other.revision || !own.unreadable.empty()) return {};
  const etcd::Copy theirs = CopyOf(other);
  // The end of a WAL may never have been committed. Without a database, it is all there is.
  const bool is_same_cluster = other.cluster_id == own.cluster_id && other.member.id != 0;
  if (own.revision > 1 && is_same_cluster && !theirs.keys) own.unapplied_writes = 0;
  const etcd::Parting parting = etcd::FindParting(own, theirs);
  const bool has_objects_there = etcd::IsRival(parting.Reversed());
  const bool has_more = own.usable() && etcd::MayBeBetterThanCluster(parting);
  const bool has_fewer = parting.first.is_restore
                             ? !etcd::DoesRestoreStand(parting)
                             : has_objects_there || (!has_more && parting.second.total_writes >
                                                                      parting.first.total_writes);
  return {.parting = parting,
          .lineage = etcd::JudgeLineage(own, theirs, parting),
          .has_more = Fact::Observed(has_more),
          .has_fewer = Fact::Observed(has_fewer),
          .text = etcd::DescribeBothChoices(parting, "this disk", theirs.label)};
}

etcd::LineageVerdict JudgeBeside(const Observations& seen, const OtherCopy& other) {
  const etcd::Copy own = OwnCopy(seen);
  return JudgeBeside(own, other, etcd::FindParting(own, other.data));
}

bool IsReplacedByRestore(const Observations& seen, const OtherCopy& other) {
  const etcd::Copy own = OwnCopy(seen);
  const etcd::Parting parting = etcd::FindParting(own, other.data);
  return (own.replaced_cluster && !parting.is_one_history()) ||
         IsRestoreInUse(own, parting, JudgeBeside(own, other, parting));
}

bool LacksUsableData(const Observations& seen) {
  return seen.data.state == DataState::kEmpty || !seen.data.summary.usable() ||
         seen.data.repair.is_possible.is_no();
}

std::optional<BetterLocalCopy> FindBetterCopy(const Observations& seen, bool is_rejoin_unfinished,
                                              const MemberState* home) {
  if (seen.copies.empty() || seen.data.state == DataState::kUnknown) return std::nullopt;
  const etcd::Copy own = OwnCopy(seen);
  const bool serves = own.serves;
  const bool has_nothing = LacksUsableData(seen);
  std::vector<const OtherCopy*> candidates;
  std::vector<etcd::LineageVerdict> verdicts = {{}};  // by position in the comparison
  for (const OtherCopy& copy : seen.copies) {
    const bool is_needed_again = !serves && is_rejoin_unfinished && copy.is_from_rejoin;
    if (copy.is_other_member || copy.is_partial || (copy.is_given_up && !is_needed_again)) continue;
    if (!serves && home != nullptr && !Weigh(copy.data, *home).has_more.is_yes()) continue;
    const etcd::Parting parting = etcd::FindParting(own, copy.data);
    const bool may_lose_less = own.repair_loss.value_or(0) > 0 && parting.is_one_history();
    const auto verdict = has_nothing ? etcd::LineageVerdict() : JudgeBeside(own, copy, parting);
    if (!has_nothing && !may_lose_less && !MayGiveWay(own, parting, verdict)) continue;
    candidates.push_back(&copy);
    verdicts.push_back(verdict);
  }
  if (candidates.empty()) return std::nullopt;
  const etcd::Comparison all = CompareWithOwn(seen, candidates);
  const std::size_t first = all.ranking.front();
  const std::size_t second = all.needs_choice ? all.History(1).front() : 0;
  // A member that serves is ranked first in its history, also if it has gone back.
  const auto witness = std::ranges::find_if(
      all.ranking, [&](std::size_t position) { return verdicts[position].has_lost_data(); });
  std::size_t best = first != 0 ? first : second;
  if (best == 0 && witness != all.ranking.end()) best = *witness;
  const std::size_t rival =
      first != 0 && (has_nothing || all.standings[0].writes == 0) ? second : 0;
  const etcd::Copy& data = all.survivors[best];
  if (best == 0 || !data.usable() || data.is_beyond_repair || all.standings[best].writes == 0) {
    return std::nullopt;
  }
  std::string balance =
      etcd::DescribeBothChoices(all.Between(best, rival), data.label, all.survivors[rival].label);
  if (!serves && home != nullptr) {
    balance = fmt::format("{}: {}", data.label, Weigh(data, *home).text);
  }
  const bool is_usable = !has_nothing && all.standings[0].writes > 0;
  const etcd::LossVerdict verdict = all.Verdict(best, 0);
  const bool needs_choice =
      all.needs_choice || (is_usable && (serves || !all.Between(best, 0).is_one_history() ||
                                         etcd::NeedsConsent(verdict)));
  const bool loses = !has_nothing && verdict.certainty != etcd::Certainty::kNone;
  return BetterLocalCopy{.copy = candidates[best - 1],
                         .writes = all.standings[best].writes,
                         .lineage = verdicts[best],
                         .loss = loses ? etcd::DescribeLoss(all.Lost(best, 0), "that copy") : "",
                         .balance = std::move(balance),
                         .rival = needs_choice ? all.survivors[rival].label : ""};
}

const OtherCopy* FindBaseCopy(const Observations& seen) {
  if (seen.copies.empty() || !seen.data.corruption.any() ||
      seen.data.repair.is_possible.is_unknown()) {
    return nullptr;
  }
  std::vector<const OtherCopy*> candidates;
  for (const OtherCopy& copy : seen.copies) {
    if (!copy.is_partial && !copy.is_untrusted) candidates.push_back(&copy);
  }
  const auto base = CompareWithOwn(seen, candidates).standings[0].base;
  return base ? candidates[*base - 1] : nullptr;
}

}  // namespace rescue::causes
