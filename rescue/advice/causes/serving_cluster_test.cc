// The advice beside a cluster that serves, and whose clients go on writing.
#include <catch2/catch_test_macros.hpp>
#include <nlohmann/json.hpp>

#include "rescue/advice/causes/cluster_plan.h"
#include "rescue/advice/causes/world_testing.h"
#include "rescue/etcd/compare/branch_testing.h"

namespace rescue::causes::model {
namespace {

World AllServing(std::uint64_t writes) {
  const Machine serving = {.runs = true, .disk = {1, {writes}, 0b111}};
  return {.size = 3, .machines = {serving, serving, serving}};
}

Observations SeenWithPartners(const World& world, std::size_t number) {
  Observations seen = world.SeenFrom(number);
  etcd::SetMembers(seen.data.summary, MemberAt(number), world.ListOf(world.DiskOf(number)));
  return seen;
}

NodeReport ReportOf(const Observations& seen) {
  return {ReadMemberReport(ToJson(Diagnose(seen).report.value())).value(), seen.data.summary};
}

// The reports of m0 and m1 were made after 12 writes.
ClusterPlan PlanWithLastReport(const NodeReport& last, bool has_other_hash = false) {
  NodeReport first = ReportOf(SeenWithPartners(AllServing(12), 0));
  if (has_other_hash) first.member.differs_from = {"m2"};
  return PlanCluster({first, ReportOf(SeenWithPartners(AllServing(12), 1)), last}).value();
}

void CheckOnlyReplacesLastMember(const ClusterPlan& plan) {
  CHECK((!plan.needs_choice && !plan.accepts_loss && plan.lost.empty() && plan.choices.empty()));
  CHECK(plan.comparison.warnings.empty());
  REQUIRE(plan.steps.size() == 2);
  CHECK(TextOf(plan.steps.front()).contains("on m2: etcd-rescue rejoin"));
}

// m2 has applied every entry, but lacks two writes. No hash of it can be compared.
Observations SeenBesideDivergedMember(std::size_t number, std::uint64_t writes, bool leads) {
  World world = AllServing(writes);
  world.machines[2].disk.history.trunk -= 2;
  Observations seen = SeenWithPartners(world, number);
  for (MemberState* state : {&seen.self, &seen.others[0], &seen.others[1]}) {
    if (state->member.name == "m2") {
      state->lacked_revision = writes + 1;
      state->is_leader = leads;
    } else {
      state->hash = {writes + 1, writes, 7};
    }
  }
  return seen;
}

TEST_CASE("ACorruptMemberIsNotChosenBecauseItsReportIsTheLatest") {
  for (const bool runs : {true, false}) {
    World later = AllServing(30);
    later.machines[2].disk.is_corrupt = true;
    later.machines[2].runs = runs;
    const NodeReport last = ReportOf(SeenWithPartners(later, 2));
    CheckOnlyReplacesLastMember(PlanWithLastReport(last));
    CheckOnlyReplacesLastMember(PlanWithLastReport(last, /*has_other_hash=*/true));
  }
}

TEST_CASE("AMemberThatLacksARevisionIsFoundFromEveryNode") {
  for (const bool leads : {false, true}) {
    const Cause there = Diagnose(SeenBesideDivergedMember(2, 12, leads)).first();
    const Cause elsewhere = Diagnose(SeenBesideDivergedMember(0, 12, leads)).first();
    CHECK((there.code == "members-diverged" && there.cure == Cure::kRejoin));
    CHECK(TextOf(elsewhere.steps) == "on m2: etcd-rescue diagnose");
    CHECK(elsewhere.evidence ==
          "m2 has caught up with the Raft log, but lacks revision 13, which m0 has");
  }
}

TEST_CASE("ADivergedMemberIsNotChosenBecauseItsReportIsTheLatest") {
  CheckOnlyReplacesLastMember(PlanWithLastReport(ReportOf(SeenBesideDivergedMember(2, 30, false))));
}

TEST_CASE("AServingMajorityIsStoppedOnlyByTheOperatorsChoice") {
  World world = AllServing(12);
  world.machines[2] = {
      .disk = {.cluster_id = 1, .history = {12, 1, 5}, .members = 0b100, .rescue = Rescue{12}}};
  const Observations seen = SeenWithPartners(world, 2);
  const Cause cause = Diagnose(seen).first();
  CHECK((cause.Does(Action::kCompare) && !TextOf(cause.note).contains("stop")));
  const ClusterPlan plan = PlanWithLastReport(ReportOf(seen));
  CHECK((plan.needs_choice && plan.choices.size() == 2 && plan.steps.empty()));
}

TEST_CASE("AMemberIsStartedAlthoughItsNewestObjectIsGone") {
  using etcd::testing::Branch;
  const Branch before = Branch().PutMany("old", 11).Put("/registry/pods/ci/job");
  const Branch after = Branch(before).Delete("/registry/pods/ci/job").Beat(17).Compact();
  World world = AllServing(30);
  world.machines[2] = {.disk = {1, {12}, 0b111}};
  Observations stopped = SeenWithPartners(world, 2);
  stopped.self.hash.reset();
  stopped.data.summary.keys = before.OnDisk("").keys;
  for (MemberState& other : stopped.others) other.data->keys = after.Serving("").keys;
  const Cause cause = Diagnose(stopped).first();
  CHECK(TextOf(cause.steps) == "start");

  world.machines[1] = {.is_up = false};
  Observations waiting = SeenWithPartners(world, 0);
  waiting.data.summary.keys = after.OnDisk("").keys;
  waiting.data.summary.compact_revision = after.revision();
  NodeReport report = ReportOf(SeenWithPartners(world, 2));
  report.data.keys = stopped.data.summary.keys;
  const ClusterPlan plan = PlanCluster({ReportOf(waiting), report}).value();
  CHECK((plan.started.size() == 2 && plan.lost.empty()));
  for (const std::string& note : {TextOf(cause.note), TextOf(plan.note)}) {
    CHECK(note.contains("may have deleted since: 1 Pod in ci"));
    CHECK(note.contains("etcd-rescue deleted --from m2.db"));
  }
}

}  // namespace
}  // namespace rescue::causes::model
