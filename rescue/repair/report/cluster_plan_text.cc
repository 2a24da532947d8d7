#include "rescue/repair/report/cluster_plan_text.h"

#include "rescue/repair/report/steps_text.h"

namespace rescue::report {

void SayChoice(const etcd::Comparison& comparison, const etcd::Choice& choice,
               std::vector<AnswerLine>& lines) {
  std::vector<std::string> members;
  bool serves = false;
  for (const std::size_t copy : comparison.History(comparison.standings[choice.kept].history)) {
    members.push_back(comparison.survivors[copy].label);
    serves = serves || comparison.survivors[copy].serves;
  }
  std::ranges::sort(members);
  const std::string& last_change = comparison.survivors[choice.kept].last_change;
  lines.push_back({"", ""});
  lines.push_back({"choice", JoinWithAnd(members) + (serves ? " (serving now)" : ""), false,
                   AnswerLine::Weight::kStrong});
  lines.push_back({"", last_change.empty() ? "last change unknown" : last_change});
  lines.push_back({"", choice.text});
}

std::vector<AnswerLine> Answer(const causes::ClusterPlan& plan, const etcd::Comparison& all) {
  std::vector<AnswerLine> lines = {{"", plan.summary}};
  // The order of the histories is no reason for a choice.
  const bool is_ranked = !plan.comparison.needs_choice;
  if (is_ranked) {
    List(lines, "because", plan.comparison.reasons);
    List(lines, "diverged", all.divergence);
  }
  List(lines, "warning", plan.comparison.warnings);
  if (plan.needs_choice) return lines;
  std::vector<std::string> choices;
  for (const etcd::Choice& choice : plan.choices) {
    if (is_ranked) choices.push_back(choice.text);
  }
  List(lines, "choice", choices);
  List(lines, "lost", plan.lost, AnswerLine::Weight::kBad);
  SayNote("note", plan.note, lines);
  if (!plan.question.empty()) {
    lines.push_back({"question", plan.question});
    lines.push_back({"if no", "check the network, then compare the reports of all members"});
  }
  const std::size_t first_step = lines.size();
  SayNumberedSteps(plan.steps, lines);
  // Scripts run the commands behind `next`, so a plan that accepts a loss has another label.
  if (plan.accepts_loss) lines[first_step].label = "override";
  for (const Steps& steps : plan.later) SaySteps("later", steps, lines);
  return lines;
}

}  // namespace rescue::report
