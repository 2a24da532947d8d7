#include "tests/checks/decisions/replay.h"

#include "rescue/advice/causes/cluster_plan.h"
#include "rescue/advice/causes/may_apply.h"
#include "rescue/advice/causes/names.h"
#include "rescue/repair/report/cluster_plan_text.h"
#include "rescue/repair/report/diagnosis_text.h"
#include "rescue/repair/report/findings_text.h"

namespace rescue::decisions {
namespace {

// Headings and other steps without an action of their own are left to the printed text.
void AddActions(const Steps& steps, std::vector<std::string>& actions) {
  for (const Step& step : steps) {
    if (step.action == Action::kOther) continue;
    actions.emplace_back(Name(step.action));
  }
}

std::string JoinLines(const std::vector<std::string>& lines) {
  return fmt::format("{}\n", fmt::join(lines, "\n"));
}

void ReplayDiagnose(Command& command) {
  const causes::Diagnosis diagnosis = causes::Diagnose(command.observed);
  command.advice = {.cause = std::string(diagnosis.first().code)};
  AddActions(diagnosis.first().steps, command.advice.next);
  AddActions(diagnosis.first().if_yes, command.advice.if_yes);
  const auto permit = causes::MayApply(command.observed, {});
  command.apply = permit ? "allowed" : permit.error().code;
  command.prints =
      JoinLines(ToText(report::Answer(diagnosis, "etcd-rescue next", /*everything=*/false)));
}

void ReplayCompare(Command& command, const Recording& recording) {
  std::vector<causes::NodeReport> reports;
  for (const std::string& name : command.compare) {
    const causes::Observations& observed = recording.Find(name)->observed;
    const auto report = causes::Diagnose(observed).report;
    if (!report) continue;
    reports.push_back({*report, report->has_data ? observed.data.summary : etcd::Copy(),
                       name.substr(0, name.find('/')) + ".json"});
    reports.back().data.label = causes::NameOf(report->member);
  }
  auto plan =
      reports.size() == command.compare.size() ? causes::PlanCluster(reports) : std::nullopt;
  command.apply.clear();
  command.advice = {.keep = plan && !plan->kept.empty() ? plan->kept : "nothing"};
  if (!plan) {
    command.prints = "There is no plan for the whole cluster.\n";
    return;
  }
  report::OfferListsOfKeys(plan->comparison, plan->choices);
  auto answer = report::Answer(*plan, plan->comparison);
  for (const etcd::Choice& choice : plan->choices) {
    if (plan->needs_choice) report::SayChoice(plan->comparison, choice, answer);
  }
  command.prints = JoinLines(report::ToText(answer));
  // The operator takes the first choice, with `compare --keep`.
  if (plan->needs_choice) {
    command.advice = {.keep = plan->comparison.survivors[plan->choices.front().kept].label,
                      .next = {"compare"}};
    plan = causes::PlanCluster(reports, command.advice.keep);
  }
  for (const Steps& steps : plan->steps) AddActions(steps, command.advice.next);
}

}  // namespace

Command Replay(Command command, const Recording& recording) {
  if (command.compare.empty()) {
    ReplayDiagnose(command);
  } else {
    ReplayCompare(command, recording);
  }
  return command;
}

std::string Describe(const Advice& advice) {
  std::string text = advice.keep.empty() ? "cause " + advice.cause : "keep " + advice.keep;
  text += fmt::format(", next [{}]", fmt::join(advice.next, ", "));
  if (!advice.if_yes.empty()) text += fmt::format(", if_yes [{}]", fmt::join(advice.if_yes, ", "));
  return text;
}

}  // namespace rescue::decisions
