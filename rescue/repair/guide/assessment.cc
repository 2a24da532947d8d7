#include "rescue/repair/guide/assessment.h"

#include "rescue/advice/causes/cluster_plan.h"
#include "rescue/advice/causes/names.h"

namespace rescue::guide {
namespace {

using Positions = std::vector<std::size_t>;

causes::NodeReport ReportOf(const Examined& examined) {
  const etcd::Copy& data = examined.data;
  causes::MemberReport report;
  report.member = examined.member;
  report.others = examined.others;
  report.has_data = true;
  report.is_repairable = examined.proposal || !data.is_beyond_repair;
  const bool is_usable = examined.proposal || examined.has_better_copy();
  report.is_intact = is_usable && data.has_log && data.has_backend && examined.is_intact() &&
                     !data.removed && !compat::Contains(data.corrupt_members, data.member_id);
  return {std::move(report), data};
}

Positions ClusterOf(const std::vector<Examined>& all, std::size_t one) {
  Positions cluster;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].has_data() && session::MayBeOneCluster(all[one], all[i])) cluster.push_back(i);
  }
  return cluster;
}

etcd::Comparison CompareDisks(const std::vector<Examined>& all, const Positions& disks) {
  std::vector<etcd::Copy> copies;
  for (const std::size_t i : disks) copies.push_back(all[i].data);
  return etcd::Compare(std::move(copies));
}

std::size_t PositionInCluster(const Assessment& assessment, std::size_t disk) {
  const auto found = std::ranges::find(assessment.cluster, disk);
  return static_cast<std::size_t>(found - assessment.cluster.begin());
}

std::size_t DiskLabelled(const std::vector<Examined>& all, const std::string& label) {
  const auto found =
      std::ranges::find(all, label, [](const Examined& one) { return one.data.label; });
  return static_cast<std::size_t>(found - all.begin());
}

// Sets the chosen disk, and the majority if there is one. `ranked` are the copies of one history in
// the comparison, best first.
void FollowClusterPlan(const std::vector<Examined>& all, const Positions& ranked,
                       Assessment& assessment) {
  assessment.chosen = assessment.cluster[ranked.front()];
  // Several copies of one member have one vote.
  std::vector<causes::NodeReport> reports;
  for (const std::size_t position : ranked) {
    const Examined& one = all[assessment.cluster[position]];
    const auto is_copy = [&](const causes::NodeReport& report) {
      return IsSameMember(report.member.member, one.member);
    };
    if (std::ranges::none_of(reports, is_copy)) reports.push_back(ReportOf(one));
  }
  const auto plan = causes::PlanCluster(reports);
  if (!plan || plan->started.size() < 2) return;
  for (const std::string& label : plan->started) {
    assessment.majority.push_back(DiskLabelled(all, label));
  }
  // The majority has the writes of the best disk among them.
  const auto best = std::ranges::find_if(ranked, [&](std::size_t position) {
    return compat::Contains(assessment.majority, assessment.cluster[position]);
  });
  assessment.cost = etcd::CostOfKeeping(assessment.comparison, *best);
  for (std::size_t i = 0; i < assessment.cluster.size(); ++i) {
    if (compat::Contains(ranked, i)) continue;
    assessment.diverged.push_back(assessment.comparison.survivors[i].label);
  }
}

void ChooseDisk(const std::vector<Examined>& all, const Preference& preference,
                Assessment& assessment) {
  const etcd::Comparison& comparison = assessment.comparison;
  if (preference.kept) {
    const std::size_t kept = PositionInCluster(assessment, *preference.kept);
    const Positions history = comparison.History(comparison.standings[kept].history);
    if (history.front() == kept) FollowClusterPlan(all, history, assessment);
    return;
  }
  FollowClusterPlan(all, comparison.History(0), assessment);
  assessment.choices = etcd::ListChoices(comparison);
  for (etcd::Choice& choice : assessment.choices) choice.kept = assessment.cluster[choice.kept];
}

// On the node itself the other members were asked, so the diagnosis knows the cure.
bool NamesAnotherCure(const Examined& examined) {
  const auto& diagnosis = examined.look.diagnosis;
  if (examined.place.is_disk() || !diagnosis || !diagnosis->report) return false;
  const causes::Cause& cause = diagnosis->first();
  return cause.cure != causes::Cure::kApply && cause.if_yes.empty() &&
         !cause.Does(rescue::Action::kPlan);
}

bool HasBetterCopySetAside(const Examined& examined) {
  if (!examined.look.diagnosis) return false;
  const causes::Cause& cause = examined.look.diagnosis->first();
  return cause.code == "better-copy" && cause.severity == causes::Severity::kOutage;
}

Verdict VerdictFor(const Examined& chosen, bool is_only_disk) {
  if (chosen.is_empty()) return Verdict::kNoData;
  if (!chosen.proposal) return Verdict::kNoRepair;
  if (chosen.proposal->outcome.nothing_to_do()) return Verdict::kNothingToDo;
  if (HasBetterCopySetAside(chosen)) return Verdict::kOtherCure;
  return is_only_disk && NamesAnotherCure(chosen) ? Verdict::kOtherCure : Verdict::kRepair;
}

void CountMembers(const std::vector<Examined>& all, Assessment& assessment) {
  const Examined& chosen = all[assessment.chosen];
  if (!chosen.has_data()) return;
  assessment.voters = chosen.member.is_learner || chosen.data.removed ? 0 : 1;
  for (const raftlog::Member& other : chosen.others) {
    if (!other.is_learner) ++assessment.voters;
    const auto holds_it = [&](std::size_t i) { return IsSameMember(all[i].member, other); };
    if (std::ranges::none_of(assessment.cluster, holds_it)) assessment.unseen.push_back(other);
  }
  assessment.unseen = raftlog::SortedByName(std::move(assessment.unseen));
}

// The disk that the operator can do most with.
std::size_t MostPromising(const std::vector<Examined>& all) {
  const auto rank = [](const Examined& one) {
    return std::tuple(one.has_data(), one.is_empty(), !one.is_locked());
  };
  return static_cast<std::size_t>(std::ranges::max_element(all, {}, rank) - all.begin());
}

}  // namespace

Assessment Assess(const std::vector<Examined>& all, const Preference& preference) {
  Assessment assessment;
  const auto meant = preference.disk   ? preference.disk
                     : preference.kept ? preference.kept
                                       : preference.cluster;
  assessment.chosen = meant.value_or(MostPromising(all));
  const auto interrupted = std::ranges::find_if(all, &Examined::is_interrupted);
  if (!meant && interrupted != all.end()) {
    assessment.chosen = static_cast<std::size_t>(interrupted - all.begin());
  }
  assessment.cluster = ClusterOf(all, assessment.chosen);
  assessment.comparison = CompareDisks(all, assessment.cluster);
  const Examined& first = all[assessment.chosen];
  if (first.has_data() && !first.is_interrupted() && !preference.disk) {
    ChooseDisk(all, preference, assessment);
  }
  CountMembers(all, assessment);
  const auto with_data = static_cast<std::size_t>(std::ranges::count_if(all, &Examined::has_data));
  if (all[assessment.chosen].is_interrupted()) {
    assessment.verdict = Verdict::kInterrupted;
  } else if (!meant && assessment.cluster.size() < with_data) {
    assessment.verdict = Verdict::kSeveralClusters;
  } else if (!assessment.choices.empty()) {
    assessment.verdict = Verdict::kEachLoses;
  } else if (!assessment.majority.empty() && !all[assessment.chosen].restores_better_backup()) {
    assessment.verdict = Verdict::kStartMajority;
  } else {
    assessment.verdict = VerdictFor(all[assessment.chosen], all.size() == 1);
  }
  return assessment;
}

std::vector<raftlog::Member> UncomparedVoters(const std::vector<Examined>& all,
                                              const Assessment& assessment) {
  std::vector<raftlog::Member> voters = all[assessment.chosen].others;
  std::erase_if(voters, [&](const raftlog::Member& member) {
    const auto has_its_wal = [&](std::size_t i) {
      return IsSameMember(all[i].member, member) && all[i].data.is_log_intact;
    };
    return member.is_learner || std::ranges::any_of(assessment.cluster, has_its_wal);
  });
  return raftlog::SortedByName(std::move(voters));
}

const etcd::OwnPart& WritesOnlyOn(const Assessment& assessment, std::size_t other,
                                  std::size_t kept) {
  return assessment.comparison.Lost(PositionInCluster(assessment, kept),
                                    PositionInCluster(assessment, other));
}

std::vector<etcd::Copy> OtherCopies(const std::vector<Examined>& all,
                                    const Assessment& assessment) {
  std::vector<etcd::Copy> others;
  for (const std::size_t i : assessment.cluster) {
    if (i != assessment.chosen) others.push_back(all[i].data);
  }
  return others;
}

etcd::Cost CostOnOtherDisks(const std::vector<Examined>& all, const Assessment& assessment,
                            std::vector<etcd::Copy> unread,
                            const std::optional<backup::Moment>& restored) {
  std::vector<etcd::Copy> others = std::move(unread);
  std::ranges::move(OtherCopies(all, assessment), std::back_inserter(others));
  return restored ? session::KeepBackup(*restored, std::move(others)).cost
                  : session::KeepCopy(all[assessment.chosen].data, std::move(others)).cost;
}

}  // namespace rescue::guide
