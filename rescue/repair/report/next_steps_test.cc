#include "rescue/repair/report/next_steps.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/etcd/plan/plan_testing.h"
#include "rescue/repair/report/markdown.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/report/stored_steps.h"

namespace rescue::report {
namespace {

// An apply on a disk that has removed two members.
Outcome RescuedDisk(const node::NodeKind& kind) {
  const auto member = [](std::uint64_t id) {
    raftlog::Member made;
    made.id = id;
    made.name = fmt::format("cp-{}", id);
    made.peer_urls = {fmt::format("https://10.0.0.{}:2380", id)};
    return made;
  };
  Outcome outcome;
  outcome.host = node::testing::UsualNode(kind.name);
  outcome.disk.emplace();
  outcome.plan.emplace(etcd::LosslessPlan());
  outcome.plan->cluster.survivor = member(1);
  outcome.plan->cluster.removed = {member(2), member(3)};
  return outcome;
}

bool MentionsRecover(const std::vector<Steps>& steps) {
  return std::ranges::any_of(
      steps, [](const Steps& item) { return TextOf(item).contains("constellation recover"); });
}

TEST_CASE("OnlyAConstellationDiskNeedsConstellationRecover") {
  for (const node::NodeKind& kind : node::NodeKinds()) {
    INFO(kind.name);
    CHECK(MentionsRecover(NextSteps(RescuedDisk(kind))) == (kind.name == "constellation"));
  }
}

TEST_CASE("TheRecoverStepNamesItsFilesAndFollowsStoppingTheRemovedMembers") {
  const auto steps = NextSteps(RescuedDisk(node::KindOf("constellation")));
  REQUIRE(steps.size() == 3);
  CHECK(TextOf(steps[0]).starts_with(
      "never start cp-2 or cp-3 again with the old data: stop those VMs"));
  for (const std::string_view needed :
       {"Starting RecoveryServer", "workstation", "constellation-mastersecret.json",
        "constellation-conf.yaml", "constellation-state.yaml"}) {
    CHECK(TextOf(steps[1]).contains(needed));
  }
  CHECK(TextOf(steps[1]).ends_with("\nconstellation recover"));
  CHECK_FALSE(TextOf(steps[1]).contains("starts automatically"));
  CHECK(TextOf(steps[2]).contains("kubectl delete node cp-2\n"));
}

TEST_CASE("AMountedStateDiskNeedsRecoverAndARunningNodeDoesNot") {
  Outcome outcome = RescuedDisk(node::KindOf("constellation"));
  outcome.disk.reset();
  CHECK_FALSE(MentionsRecover(NextSteps(outcome)));
  outcome.node.emplace().layout.is_mounted = true;
  const auto steps = NextSteps(outcome);
  CHECK(MentionsRecover(steps));
  outcome.applied.emplace();
  KeptReport kept{ToJson(Command::kApply, outcome, {}), 0, "0001"};
  // Earlier releases stored no "steps". With them, the wording does not matter.
  if (GENERATE(false, true)) {
    kept.document.erase("steps");
  } else {
    kept.document["next_steps"][1] = "Boot it, then run constellation recover";
  }
  CHECK(MentionsRecover(StepsOf(kept, /*runs=*/false)));
  CHECK_FALSE(MentionsRecover(StepsOf(kept, /*runs=*/true)));
}

TEST_CASE("CommandsOnAConstellationNodeComeWithAWayToLogIn") {
  Outcome outcome = RescuedDisk(node::KindOf("constellation"));
  outcome.plan->database.refuses_writes = true;
  const std::string step = TextOf(NextSteps(outcome).at(2));
  CHECK(step.find("emergency SSH") < step.find("on cp-1: etcdctl"));
}

TEST_CASE("AfterABumpOnlyClientsOtherThanKubernetesAreRestarted") {
  const auto restarts = [](std::string_view kind, Fact has_kubernetes_keys, bool is_bumped = true) {
    Outcome outcome = RescuedDisk(node::KindOf(kind));
    outcome.plan->database.lists_again = is_bumped;
    outcome.has_kubernetes_keys = has_kubernetes_keys;
    return TextOf(NextSteps(outcome).back()).starts_with("restart the clients");
  };
  CHECK(restarts("debian", Fact::No()));
  CHECK(restarts("debian", Fact::Unknown()));
  CHECK(restarts("kubeadm", Fact::No()));
  CHECK_FALSE(restarts("debian", Fact::Yes()));
  CHECK_FALSE(restarts("kubeadm", Fact::Unknown()));
  CHECK_FALSE(restarts("debian", Fact::No(), /*is_bumped=*/false));
}

}  // namespace
}  // namespace rescue::report
