#include "rescue/repair/report/plan_summary.h"

#include "rescue/advice/procedures/steps.h"

namespace rescue::report {
namespace {

using Lines = std::vector<AnswerLine>;
using Weight = AnswerLine::Weight;

void AddBetterWay(const Outcome& outcome, Lines& lines) {
  const auto repair =
      std::ranges::find(outcome.ways_out, etcd::WayOut::Kind::kRepair, &etcd::WayOut::kind);
  if (repair == outcome.ways_out.end() || outcome.plan->facts.loss.none()) return;
  if (outcome.ways_out.front().kind == etcd::WayOut::Kind::kMerge) return;  // That one is offered.
  lines.push_back(
      {.label = "otherwise",
       .text =
           Offer("recovering this member[ (omit <--from>)] loses {}", etcd::SummarizeLoss(*repair)),
       .need = repair->is_best ? AnswerLine::Need::kAlways : AnswerLine::Need::kUseful});
}

void AddChanges(const Outcome& outcome, Lines& lines) {
  const etcd::Plan& plan = *outcome.plan;
  std::uint64_t bytes = 0;
  for (const auto& edit : plan.edits) bytes += edit::BytesWritten(edit);
  const std::string removes =
      plan.cluster.removed.empty()
          ? ""
          : fmt::format("removes {}; ", causes::NamesOf(plan.cluster.removed, " and "));
  // An etcd that is restarted at once writes to the data, which rules out an undo.
  std::string text = fmt::format("{}writes {}{}", removes, FormatSize(bytes),
                                 outcome.running.empty() ? ", which undo can roll back" : "");
  if (plan.database.lists_again && plan.database.revision_after > plan.database.revision_before) {
    const bool replays_writes =
        plan.wal.tail_entries > 0 || plan.strategy == etcd::Strategy::kRebuild;
    text += fmt::format("; bumps the revision to {}{} and compacts history, so that clients resync",
                        plan.database.revision_after, replays_writes ? " or more" : "");
  } else if (const std::uint64_t bump = outcome.options.bump();
             bump > 0 &&
             (outcome.backup || plan.database.revision_after > plan.database.revision_before)) {
    text += fmt::format("; bumps the revision by {} {}", bump,
                        plan.database.lists_again ? "and compacts history, so that clients resync"
                                                  : "without compacting");
  } else if (plan.database.compaction) {
    text += "; compacts history, so earlier revisions can no longer be read";
  }
  lines.push_back({"changes", std::move(text)});
  if (!outcome.ways_out.empty() && outcome.ways_out.front().kind == etcd::WayOut::Kind::kMerge)
    lines.back().need = AnswerLine::Need::kDetail;
}

}  // namespace

std::string DescribeReplay(const Outcome& outcome) {
  const std::uint64_t writes =
      etcd::Excess(outcome.plan->state.highest_revision, outcome.backup->revision);
  if (writes == 0) return {};
  return fmt::format(", and up to {} from this member's WAL",
                     Plural(writes, "# later write", "# later writes"));
}

std::vector<AnswerLine> FactLines(const etcd::PlanFacts& facts) {
  const etcd::PlanText text = etcd::DescribeFacts(facts);
  Lines lines;
  const auto add = [&](std::string label, const std::vector<Prose>& texts, Weight weight) {
    for (const Prose& it : texts) lines.push_back({std::exchange(label, ""), it, false, weight});
  };
  add("kept", text.kept, Weight::kUsual);
  add("lost", text.lost, facts.loss.none() ? Weight::kStrong : Weight::kBad);
  add("lost", text.left_behind, Weight::kBad);
  add("may return", text.may_return, Weight::kStrong);
  add("at risk", text.at_risk, Weight::kStrong);
  return lines;
}

std::vector<AnswerLine> PromiseLines(const Outcome& outcome) {
  Lines lines;
  if (outcome.backup) {
    lines.push_back(
        {"from", backup::Describe(*outcome.backup, std::time(nullptr)) + DescribeReplay(outcome)});
  }
  const etcd::PlanFacts& facts = outcome.plan->facts;
  const bool is_plain = facts.loss.none() && facts.causes.empty() && !facts.leaves_other_data() &&
                        !facts.has_supplied() && !facts.risk.has_failed_guards;
  if (outcome.applied && (outcome.was_shown || is_plain)) return lines;
  for (AnswerLine& line : FactLines(facts)) {
    if (outcome.applied) line.text = line.text.WithoutOptions();
    lines.push_back(line);
    if (line.label == "kept" && facts.loss.none() && outcome.findings && !outcome.applied)
      lines.push_back({.label = "",
                       .text = etcd::DescribeLastChange(*outcome.findings),
                       .need = AnswerLine::Need::kUseful});
  }
  return lines;
}

std::vector<AnswerLine> PlanSummary(const Outcome& outcome) {
  Lines lines = PromiseLines(outcome);
  AddBetterWay(outcome, lines);
  AddChanges(outcome, lines);
  return lines;
}

}  // namespace rescue::report
