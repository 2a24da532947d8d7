#include "tui/assessment.h"

#include "rescue/causes/cluster_plan.h"
#include "rescue/causes/names.h"

namespace rescue::tui {
namespace {

using Positions = std::vector<std::size_t>;

causes::NodeReport ReportOf(const Examined& examined) {
  const etcd::Copy& data = examined.summary;
  causes::MemberReport report;
  report.member = examined.member;
  report.others = examined.others;
  report.has_data = true;
  report.is_repairable = examined.proposal.has_value();
  report.is_intact = report.is_repairable && data.has_log && data.has_backend &&
                     data.damage.empty() && !data.removed &&
                     !std::ranges::contains(data.corrupt_members, data.member_id);
  // The plan repeats these steps for the nodes that it wants started.
  report.start = {
      {.sentence = "start", .action = rescue::Action::kStart, .members = {examined.place.Name()}}};
  return {std::move(report), data};
}

bool IsSameMember(const raftlog::Member& a, const raftlog::Member& b) {
  return (a.id != 0 && a.id == b.id) ||
         std::ranges::find_first_of(a.peer_urls, b.peer_urls) != a.peer_urls.end();
}

// A cluster that was restored has another ID, but still the addresses of the old one.
bool AreOfOneCluster(const Examined& a, const Examined& b) {
  const auto lists = [](const Examined& one, const Examined& other) {
    return std::ranges::any_of(
        one.others, [&](const auto& listed) { return IsSameMember(listed, other.member); });
  };
  // Without a WAL there is no ID. Data that may belong to the cluster must not be set aside.
  const std::uint64_t id = a.summary.cluster_id;
  return id == 0 || b.summary.cluster_id == 0 || id == b.summary.cluster_id ||
         IsSameMember(a.member, b.member) || lists(a, b) || lists(b, a);
}

Positions ClusterOf(const std::vector<Examined>& all, std::size_t one) {
  Positions cluster;
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all[i].has_data() && (i == one || AreOfOneCluster(all[one], all[i]))) cluster.push_back(i);
  }
  return cluster;
}

// Best first. Of several copies of one member only the best is kept: they have one vote.
Positions RankMembers(const std::vector<Examined>& all, const Positions& cluster) {
  std::vector<etcd::Copy> summaries;
  for (const std::size_t i : cluster) summaries.push_back(all[i].summary);
  Positions ranked;
  for (const std::size_t i : etcd::Compare(std::move(summaries)).ranking) {
    ranked.push_back(cluster[i]);
  }
  std::ranges::stable_partition(ranked, [&](std::size_t i) { return all[i].proposal.has_value(); });
  Positions members;
  for (const std::size_t i : ranked) {
    const auto is_copy = [&](std::size_t k) { return IsSameMember(all[i].member, all[k].member); };
    if (std::ranges::none_of(members, is_copy)) members.push_back(i);
  }
  return members;
}

std::size_t PositionOfPlace(const std::vector<Examined>& all, const std::string& name) {
  const auto found =
      std::ranges::find(all, name, [](const Examined& one) { return one.place.Name(); });
  return static_cast<std::size_t>(found - all.begin());
}

// Sets the chosen disk, and the majority if there is one.
void FollowClusterPlan(const std::vector<Examined>& all, Assessment& assessment) {
  const Positions members = RankMembers(all, assessment.cluster);
  assessment.chosen = members.front();
  if (members.size() < 2) return;
  std::vector<causes::NodeReport> reports;
  for (const std::size_t i : members) reports.push_back(ReportOf(all[i]));
  const auto plan = causes::PlanCluster(reports);
  if (!plan || plan->kept.empty()) return;
  assessment.chosen = PositionOfPlace(all, plan->kept);
  for (const std::string& label : plan->started) {
    assessment.majority.push_back(PositionOfPlace(all, label));
  }
  if (assessment.majority.size() < 2) assessment.majority.clear();
  if (!assessment.majority.empty()) assessment.lost = plan->lost;
}

// On the node itself the other members were asked, so the diagnosis knows the cure.
bool NamesAnotherCure(const Examined& examined) {
  const auto& diagnosis = examined.look.diagnosis;
  if (examined.place.is_disk() || !diagnosis || !diagnosis->report) return false;
  const causes::Cause& cause = diagnosis->first();
  return cause.cure != causes::Cure::kApply && cause.if_yes.empty() &&
         !cause.Does(rescue::Action::kPlan);
}

Verdict VerdictFor(const Examined& chosen, bool is_only_disk) {
  if (chosen.is_empty()) return Verdict::kNoData;
  if (!chosen.proposal) return Verdict::kNoRepair;
  if (chosen.proposal->outcome.nothing_to_do()) return Verdict::kNothingToDo;
  return is_only_disk && NamesAnotherCure(chosen) ? Verdict::kOtherCure : Verdict::kRepair;
}

void CountMembers(const std::vector<Examined>& all, Assessment& assessment) {
  const Examined& chosen = all[assessment.chosen];
  if (!chosen.has_data()) return;
  assessment.voters = chosen.member.is_learner || chosen.summary.removed ? 0 : 1;
  for (const raftlog::Member& other : chosen.others) {
    if (!other.is_learner) ++assessment.voters;
    const auto holds_it = [&](std::size_t i) { return IsSameMember(all[i].member, other); };
    if (std::ranges::none_of(assessment.cluster, holds_it)) assessment.unseen.push_back(other);
  }
  std::ranges::sort(assessment.unseen, {}, &raftlog::Member::name);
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
  const auto meant = preference.disk ? preference.disk : preference.cluster;
  assessment.chosen = meant.value_or(MostPromising(all));
  // A disk without data does not tell which cluster it belonged to.
  const bool has_data = all[assessment.chosen].has_data();
  assessment.cluster = ClusterOf(all, has_data ? assessment.chosen : MostPromising(all));
  if (has_data && !preference.disk) FollowClusterPlan(all, assessment);
  CountMembers(all, assessment);
  const auto with_data = static_cast<std::size_t>(std::ranges::count_if(all, &Examined::has_data));
  if (!meant && assessment.cluster.size() < with_data) {
    assessment.verdict = Verdict::kSeveralClusters;
  } else if (!assessment.majority.empty()) {
    assessment.verdict = Verdict::kStartMajority;
  } else {
    assessment.verdict = VerdictFor(all[assessment.chosen], all.size() == 1);
  }
  return assessment;
}

std::int64_t LeadOf(const Examined& other, const Examined& chosen) {
  const etcd::Comparison pair = etcd::Compare({chosen.summary, other.summary});
  return static_cast<std::int64_t>(pair.standings[1].writes - pair.standings[0].writes);
}

std::vector<std::string> LossesOnOtherDisks(const std::vector<Examined>& all,
                                            const Assessment& assessment, bool restores_backup) {
  std::vector<std::string> losses;
  const Examined& chosen = all[assessment.chosen];
  for (const std::size_t i : assessment.cluster) {
    if (i == assessment.chosen) continue;
    const Examined& other = all[i];
    const std::string name =
        other.member.name.empty()
            ? other.place.Name()
            : fmt::format("{} on {}", causes::NameOf(other.member), other.place.Name());
    if (restores_backup || !chosen.has_data()) {
      losses.push_back(fmt::format("any writes of {} that are newer than the backup", name));
      continue;
    }
    const etcd::Comparison pair = etcd::Compare({chosen.summary, other.summary});
    std::ranges::move(etcd::DescribeLosses(pair, 0), std::back_inserter(losses));
  }
  return losses;
}

}  // namespace rescue::tui
