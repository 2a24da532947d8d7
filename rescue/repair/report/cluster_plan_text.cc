#include "rescue/repair/report/cluster_plan_text.h"

#include "rescue/repair/report/steps_text.h"

namespace rescue::report {

std::vector<AnswerLine> Answer(const causes::ClusterPlan& plan, const etcd::Comparison& all) {
  std::vector<AnswerLine> lines = {{"", plan.summary}};
  const auto say = [&](std::string label, const std::vector<std::string>& texts,
                       AnswerLine::Weight weight = AnswerLine::Weight::kUsual) {
    for (const std::string& text : texts) {
      lines.push_back({std::exchange(label, ""), text, false, weight});
    }
  };
  say("because", plan.comparison.reasons);
  say("diverged", all.divergence);
  say("warning", plan.comparison.warnings);
  std::vector<std::string> choices;
  choices.reserve(plan.choices.size());
  for (const etcd::Choice& choice : plan.choices) choices.push_back(choice.text);
  say("choice", choices);
  say("lost", plan.lost, AnswerLine::Weight::kBad);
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
