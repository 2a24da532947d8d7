#include "rescue/repair/report/plan_summary.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/plan/plan_testing.h"
#include "rescue/repair/report/outcome_testing.h"

namespace rescue::report {
namespace {

// A rehearsed plan that loses nothing, removes two members and bumps the revision.
Outcome Planned() {
  Outcome outcome;
  etcd::Plan& plan = outcome.plan.emplace(etcd::LosslessPlan());
  plan.cluster.removed = {{2, "cp-1", {}, {}}, {3, "cp-2", {}, {}}};
  plan.facts.risk.others = etcd::Risk::Others::kMayHaveMore;
  plan.facts.risk.voters = plan.cluster.removed;
  plan.database.lists_again = true;
  plan.database.revision_before = 81;
  plan.database.revision_after = 1081;
  testing::EditFindings(outcome).backend.emplace().cluster_version = "3.5.0";
  testing::EditFindings(outcome).last_written = 1'766'000'000;
  outcome.verdict.emplace();
  return outcome;
}

std::string Screen(const Outcome& outcome) {
  return fmt::format("{}\n", fmt::join(ToText(PlanSummary(outcome)), "\n"));
}

TEST_CASE("APlanShowsWhatIsKeptAtRiskAndChanged") {
  CHECK(Screen(Planned()) ==
        "kept      every acknowledged write on this disk\n"
        "          last change 2025-12-17 19:33 UTC (file time; copying can reset it)\n"
        "at risk   an unknown number of writes that reached only cp-1 and cp-2\n"
        "changes   removes cp-1 and cp-2; bumps the revision and compacts history, so\n"
        "          that clients resync; undo can roll that back\n");
}

TEST_CASE("APlanWithALossDoesNotClaimToKeepEveryWrite") {
  Outcome outcome = Planned();
  outcome.plan->facts.loss.writes = 3;
  CHECK(Screen(outcome).starts_with("lost      up to 3 writes\nat risk "));
  CHECK(PlanSummary(outcome).front().weight == AnswerLine::Weight::kBad);
}

TEST_CASE("ALeaseRenewalIsPreferredToFileTimes") {
  Outcome outcome = Planned();
  testing::EditFindings(outcome).last_renewed = 1'766'000'000 - 3600;
  CHECK(Screen(outcome).contains("last change 2025-12-17 18:33 UTC (a Kubernetes lease renewal)"));
}

TEST_CASE("ACompactionWithoutABumpWarnsThatHistoryIsLost") {
  Outcome outcome = Planned();
  outcome.plan->database.revision_after = outcome.plan->database.revision_before;
  CHECK_FALSE(Screen(outcome).contains("compacts history"));
  outcome.plan->database.compaction.emplace();
  CHECK(PlanSummary(outcome).back().text.text().contains(
      "compacts history, so earlier revisions can no longer be read"));
}

}  // namespace
}  // namespace rescue::report
