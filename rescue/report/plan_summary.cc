#include "rescue/report/plan_summary.h"

#include "rescue/report/steps.h"

namespace rescue::report {
namespace {

using Lines = std::vector<AnswerLine>;
using Weight = AnswerLine::Weight;

// A lease renewal is recorded in the data, so it is more reliable than a file's time.
std::string LastChange(const etcd::Findings& findings) {
  const bool has_renewal = findings.last_renewed > 0;
  return fmt::format(
      "last change {} ({})",
      FormatTime(has_renewal ? findings.last_renewed : findings.last_written, "%F %H:%M UTC"),
      has_renewal ? "a Kubernetes lease renewal" : "file time; copying can reset it");
}

void AddKeptAndLost(const Outcome& outcome, Lines& lines) {
  const etcd::Plan& plan = *outcome.plan;
  // Without a loss, the only entry of `lost` restates `at_risk`.
  if (plan.loss.none() && !plan.at_risk.empty() && plan.lost.size() <= 1) {
    lines.push_back({"kept", "every acknowledged write on this disk"});
    if (outcome.findings) lines.push_back({"", LastChange(*outcome.findings)});
    lines.push_back({"at risk", plan.at_risk, false, Weight::kStrong});
    return;
  }
  const Weight weight = plan.loss.none() ? Weight::kStrong : Weight::kBad;
  std::string label = "lost";
  for (const std::string& text : plan.lost) {
    lines.push_back({std::exchange(label, ""), text, false, weight});
  }
}

void AddChanges(const Outcome& outcome, Lines& lines) {
  const etcd::Plan& plan = *outcome.plan;
  std::uint64_t bytes = 0;
  for (const auto& edit : plan.edits) bytes += edit::BytesWritten(edit);
  const std::string removes =
      plan.removed.empty() ? "" : fmt::format("removes {}; ", NamesOf(plan.removed, " and "));
  // An etcd that is restarted at once writes to the data, which rules out an undo.
  lines.push_back(
      {"changes", fmt::format("{}writes {}{}", removes, FormatSize(bytes),
                              outcome.running.empty() ? ", which undo can roll back" : "")});
  if (!plan.lists_again || plan.revision_after <= plan.revision_before) {
    if (plan.compaction) {
      lines.push_back(
          {"", "the plan compacts history, so earlier revisions can no longer be read"});
    }
    return;
  }
  const bool replays_writes = plan.tail_entries > 0 || plan.strategy == etcd::Strategy::kRebuild;
  lines.push_back(
      {"", fmt::format("bumps the revision to {}{} and compacts history, so that "
                       "watchers relist (disable with --bump-revision 0)",
                       plan.revision_after, replays_writes ? " (plus replayed writes)" : "")});
}

void AddChecks(const Outcome& outcome, std::string_view survivor, Lines& lines) {
  std::string label = "checked";
  if (const auto& members = outcome.not_responding; !members.empty()) {
    lines.push_back(
        {std::exchange(label, ""), fmt::format("{} {} not respond", NamesOf(members, " and "),
                                               members.size() == 1 ? "does" : "do")});
  }
  if (outcome.verdict && outcome.findings) {
    lines.push_back({label, fmt::format("a simulated start of {} elects {}",
                                        outcome.findings->StartingRelease(), survivor)});
  }
  // A single other member cannot have quorum without the survivor.
  if (outcome.plan->removed.size() > 1) {
    lines.push_back({"caution", "a majority behind a network partition cannot be seen from here"});
  }
}

}  // namespace

std::vector<AnswerLine> PlanSummary(const Outcome& outcome, std::string_view survivor) {
  Lines lines;
  AddKeptAndLost(outcome, lines);
  AddChanges(outcome, lines);
  AddChecks(outcome, survivor, lines);
  return lines;
}

}  // namespace rescue::report
