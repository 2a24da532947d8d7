#include "rescue/repair/report/plan_summary.h"

#include "rescue/advice/procedures/steps.h"
#include "rescue/repair/report/next_steps.h"

namespace rescue::report {

std::string DescribeReplay(const Outcome& outcome) {
  const std::uint64_t writes =
      etcd::Excess(outcome.plan->state.highest_revision, outcome.backup->revision);
  if (writes == 0) return {};
  return fmt::format(", and up to {} from this member's WAL",
                     Plural(writes, "# later write", "# later writes"));
}

std::vector<AnswerLine> FactLines(const etcd::PlanFacts& facts) {
  using enum AnswerLine::Weight;
  const etcd::PlanText text = etcd::DescribeFacts(facts);
  std::vector<AnswerLine> lines;
  List(lines, "kept", text.kept);
  List(lines, "lost", text.lost, facts.loss.none() ? kStrong : kBad);
  List(lines, "lost", text.left_behind, kBad);
  List(lines, "may return", text.may_return, kStrong);
  List(lines, "at risk", text.at_risk, kStrong);
  return lines;
}

std::vector<AnswerLine> PromiseLines(const Outcome& outcome) {
  std::vector<AnswerLine> lines;
  if (outcome.backup) {
    lines.push_back(
        {"from", (outcome.chosen_snapshot.empty() ? "" : outcome.chosen_snapshot + ": ") +
                     backup::Describe(*outcome.backup, std::time(nullptr)) +
                     DescribeReplay(outcome)});
  }
  const etcd::PlanFacts& facts = outcome.plan->facts;
  const bool is_plain = facts.loss.none() && facts.causes.empty() && !facts.leaves_other_data() &&
                        !facts.has_supplied() && !facts.risk.has_failed_guards;
  if (outcome.applied && (outcome.was_shown || is_plain)) return lines;
  const bool has_no_others = etcd::DescribeFacts(facts).has_no_risk &&
                             facts.risk.alone_since == 0 && HadOnlyOneMember(outcome);
  for (AnswerLine& line : FactLines(facts)) {
    if (line.label == "at risk" && has_no_others) continue;
    if (outcome.applied) line.text = line.text.WithoutOptions();
    lines.push_back(line);
    if (line.label == "kept" && facts.loss.none() && outcome.findings && !outcome.applied)
      lines.push_back({"", etcd::DescribeLastChange(*outcome.findings)});
  }
  return lines;
}

std::vector<AnswerLine> PlanSummary(const Outcome& outcome) {
  std::vector<AnswerLine> lines = PromiseLines(outcome);
  const etcd::Plan& plan = *outcome.plan;
  std::vector<std::string> changes;
  if (!plan.cluster.removed.empty())
    changes.push_back("removes " + causes::NamesOf(plan.cluster.removed, " and "));
  const bool is_raised = plan.database.revision_after > plan.database.revision_before;
  const std::uint64_t bump = outcome.options.bump();
  if (plan.database.lists_again && (is_raised || (bump > 0 && outcome.backup))) {
    changes.emplace_back("bumps the revision and compacts history, so that clients resync");
  } else if (bump > 0 && (is_raised || outcome.backup)) {
    changes.push_back(fmt::format("bumps the revision by {} without compacting", bump));
  } else if (plan.database.compaction) {
    changes.emplace_back("compacts history, so earlier revisions can no longer be read");
  }
  // An etcd that is restarted at once writes to the data, which rules out an undo.
  if (outcome.running.empty())
    changes.emplace_back(changes.empty() ? "undo can roll the repair back"
                                         : "undo can roll that back");
  if (!changes.empty()) lines.push_back({"changes", fmt::format("{}", fmt::join(changes, "; "))});
  return lines;
}

}  // namespace rescue::report
