#include "rescue/repair/report/local_cluster.h"

#include <ranges>

#include "rescue/advice/causes/names.h"
#include "rescue/advice/procedures/local_steps.h"
#include "rescue/common/base/step_list.h"
#include "rescue/repair/report/cluster_plan_text.h"
#include "rescue/repair/report/steps_text.h"

namespace rescue::report {
namespace {

// Whether the cure of a member without a leader has to take the other members into account.
bool DependsOnOthers(const causes::Cause& cause) {
  return cause.code == "stopped" || cause.cure == causes::Cure::kApply || !cause.if_yes.empty() ||
         cause.Does(Action::kDiagnose);
}

bool ChangesSomething(const Step& step) {
  if (step.action == Action::kStart) return true;  // also if no command is known for it
  return !step.command.empty() && step.action != Action::kDiagnose &&
         step.action != Action::kLook && step.action != Action::kCompare &&
         step.action != Action::kConfirm;
}

// The plan ends with `diagnose` on any node, which here is the command that has printed it.
bool IsFinalCheck(const Steps& steps) {
  return steps.size() == 2 && steps.back().action == Action::kDiagnose &&
         steps.back().place == StepPlace();
}

// Among the steps on members, a sentence without a place says to copy a file between two of them.
void DropTransfers(Steps& item) {
  const auto is_local = [](const Step& step) { return step.place == StepPlace(); };
  if (!compat::Contains(item, Action::kApply, &Step::action) ||
      !std::ranges::all_of(item, is_local)) {
    return;
  }
  const auto transfers =
      std::ranges::remove_if(item | std::views::drop(1), &StepCommand::empty, &Step::command);
  item.erase(transfers.begin(), item.end());
}

void RewriteItems(std::vector<Steps>& items, const node::LocalCluster& cluster) {
  for (Steps& item : items) {
    if (IsFinalCheck(item)) {
      item = {Heading("check the result"),
              {.command = RescueCommand("next"), .action = Action::kLook}};
      continue;
    }
    const std::size_t before = item.size();
    item = procedures::ForThisMachine(std::move(item), cluster);
    DropTransfers(item);
    // Only the heading is left if no container is there to stop.
    if (before > 1 && item.size() == 1) item.clear();
  }
  std::erase(items, Steps());
}

std::optional<causes::ClusterPlan> PlanToKeep(std::string_view keep,
                                              const std::vector<causes::NodeReport>& nodes,
                                              const node::LocalCluster& cluster) {
  auto plan = causes::PlanCluster(nodes, keep);
  if (plan && plan->needs_choice) {
    plan->steps = {{{.sentence = "choose one of the following plans"}}};
    return plan;
  }
  if (!plan || std::ranges::none_of(plan->steps | std::views::join, ChangesSomething)) {
    return std::nullopt;
  }
  plan->note = procedures::ForThisMachine(std::move(plan->note), cluster);
  RewriteItems(plan->steps, cluster);
  RewriteItems(plan->later, cluster);
  return plan;
}

// Returns one of each further cause that the members have and `shown` lacks. Those that only follow
// from the other members' state are left out.
std::vector<causes::Cause> FindFurtherCauses(const MemberOutcomes& members,
                                             const std::vector<causes::Cause>& shown) {
  std::set<std::string_view> codes = {"quorum-lost", "member-down", "peers-unresolved",
                                      "undetermined"};
  for (const causes::Cause& cause : shown) codes.insert(cause.code);
  for (const Outcome* const member : members) codes.insert(member->diagnosis->first().code);
  std::vector<causes::Cause> further;
  for (const Outcome* const member : members) {
    std::ranges::copy_if(member->diagnosis->causes, std::back_inserter(further),
                         [&](const causes::Cause& cause) {
                           return !cause.is_upgrade_risk() && codes.insert(cause.code).second;
                         });
  }
  return further;
}

void SayOtherChoice(const causes::ClusterPlan& plan, bool has_default,
                    std::vector<AnswerLine>& lines) {
  const auto choice = std::ranges::find(plan.choices, plan.kept, [&](const etcd::Choice& it) {
    return plan.comparison.survivors[it.kept].label;
  });
  if (!has_default && choice != plan.choices.end()) {
    SayChoice(plan.comparison, *choice, lines);
  } else {
    lines.push_back({"otherwise", fmt::format("to keep the data of {} instead:", plan.kept)});
    for (const std::string& loss : plan.lost) {
      lines.push_back({"", "lost: " + loss, false, AnswerLine::Weight::kBad});
    }
  }
  const std::size_t first_step = lines.size();
  SayNumberedSteps(plan.steps, lines);
  lines[first_step].label.clear();
}

}  // namespace

bool NeedsClusterPlan(const MemberOutcomes& members) {
  // A rescue that can still be undone is undone before any copy is chosen.
  const auto undoes = [](const Outcome* member) {
    return member->diagnosis->first().Does(Action::kUndo);
  };
  if (std::ranges::any_of(members, undoes)) return false;
  const bool has_leader =
      std::ranges::any_of(members, [](const Outcome* member) { return member->diagnosis->serves; });
  return std::ranges::any_of(members, [&](const Outcome* member) {
    const causes::Cause& cause = member->diagnosis->first();
    return cause.Does(Action::kCompare) || (!has_leader && DependsOnOthers(cause));
  });
}

std::optional<LocalPlan> PlanLocalCluster(const MemberOutcomes& members,
                                          const node::LocalCluster& cluster) {
  std::vector<causes::NodeReport> nodes;
  for (const Outcome* const member : members) {
    if (!member->diagnosis->report) return std::nullopt;
    causes::NodeReport& node = nodes.emplace_back();
    node.member = *member->diagnosis->report;
    if (member->summary) node.data = *member->summary;
    node.data.label = causes::NameOf(node.member.member);
  }
  auto plan = PlanToKeep({}, nodes, cluster);
  if (!plan) return std::nullopt;
  std::set<std::string> candidates;
  for (const etcd::Choice& choice : plan->choices) {
    candidates.insert(plan->comparison.survivors[choice.kept].label);
  }
  // The operator has chosen a member that was recovered. That choice stands if it loses nothing,
  // and if no other cluster has started to serve.
  for (const causes::NodeReport& node : nodes) {
    if (!node.data.alone || !node.member.is_intact || node.data.revision <= 1) continue;
    candidates.insert(node.data.label);
    const bool has_rival = std::ranges::any_of(nodes, [&](const causes::NodeReport& other) {
      return &other != &node && other.member.serves;
    });
    auto chosen = PlanToKeep(node.data.label, nodes, cluster);
    if (!has_rival && chosen && chosen->kept == node.data.label && chosen->lost.empty()) {
      return LocalPlan{*std::move(chosen), {}};
    }
  }
  LocalPlan local{*std::move(plan), {}};
  candidates.erase(local.plan.kept);
  for (const std::string& name : candidates) {
    auto other = PlanToKeep(name, nodes, cluster);
    if (other && other->kept == name) local.otherwise.push_back(*std::move(other));
  }
  return local;
}

bool IsMoreUrgent(const causes::Diagnosis& a, const causes::Diagnosis& b) {
  const auto rank = [](const causes::Diagnosis& diagnosis) {
    const bool comes_first = diagnosis.first().Does(Action::kUndo) ||
                             (diagnosis.report && !diagnosis.report->obstacle.empty());
    return std::tuple(diagnosis.first().severity, !comes_first,
                      diagnosis.first().Does(Action::kDiagnose));
  };
  return rank(a) < rank(b);
}

causes::Diagnosis MergeDiagnoses(const MemberOutcomes& members) {
  causes::Diagnosis merged = *members.front()->diagnosis;
  for (const Outcome* const member : members | std::views::drop(1)) {
    const causes::Diagnosis& diagnosis = *member->diagnosis;
    const causes::Cause& cause = diagnosis.first();
    if (merged.warning.empty() && !diagnosis.warning.empty())
      merged.warning = diagnosis.member + ": " + diagnosis.warning;
    // The name of a stopped container does not resolve.
    const bool misses_member =
        cause.Does(Action::kDiagnose) || (cause.code == "peers-unresolved" && !merged.serves);
    const bool only_refers = diagnosis.serves && misses_member;
    const bool is_known = compat::Contains(merged.causes, cause.summary, &causes::Cause::summary);
    if (!diagnosis.is_healthy() && !only_refers && !is_known) merged.causes.push_back(cause);
  }
  std::ranges::move(FindFurtherCauses(members, merged.causes), std::back_inserter(merged.causes));
  return merged;
}

std::vector<AnswerLine> Answer(const MemberOutcomes& members, const LocalPlan& local) {
  std::vector<AnswerLine> lines;
  for (const Outcome* const member : members) {
    const causes::Cause& cause = member->diagnosis->first();
    if (compat::Contains(lines, Prose(cause.summary), &AnswerLine::text)) continue;
    const bool is_first = lines.empty();
    lines.push_back({is_first ? "" : "also", cause.summary});
    const std::string& evidence = is_first ? cause.evidence : member->diagnosis->last_error;
    if (!evidence.empty()) lines.push_back({is_first ? "evidence" : "", evidence});
  }
  for (const causes::Cause& cause : FindFurtherCauses(members, {})) {
    lines.push_back({"also", cause.summary});
  }
  std::vector<AnswerLine> plan = Answer(local.plan, local.plan.comparison);
  plan.front().label = "plan";
  std::ranges::move(plan, std::back_inserter(lines));
  if (local.plan.needs_choice) SaySteps("next", local.plan.steps.front(), lines);
  for (const causes::ClusterPlan& other : local.otherwise)
    SayOtherChoice(other, !local.plan.needs_choice, lines);
  return lines;
}

}  // namespace rescue::report
