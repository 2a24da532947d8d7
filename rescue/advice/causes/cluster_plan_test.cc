#include "rescue/advice/causes/cluster_plan.h"

#include <catch2/catch_test_macros.hpp>
#include <nlohmann/json.hpp>

#include "rescue/advice/causes/world_testing.h"

namespace rescue::causes::model {
namespace {

// The reports of the machines that are up, each passed through JSON.
std::vector<NodeReport> ReportsOf(const World& world) {
  std::vector<NodeReport> reports;
  for (std::size_t i = 0; i < world.size; ++i) {
    if (!world.machines[i].is_up) continue;
    const nlohmann::json document = ToJson(Diagnose(world.SeenFrom(i)).report.value());
    reports.push_back({ReadMemberReport(document).value(), world.SummaryOf(i)});
  }
  return reports;
}

std::vector<NodeReport> ReportsOf(std::initializer_list<State> states) {
  return ReportsOf(World::Of(states).value());
}

// Three machines, stopped; one without a disk is gone.
std::vector<NodeReport> ReportsOfDisks(std::initializer_list<Disk> disks) {
  World world{.size = 3, .machines = {{{.is_up = false}, {.is_up = false}, {.is_up = false}}}};
  std::size_t number = 0;
  for (const Disk& disk : disks) world.machines[number++] = {.disk = disk};
  return ReportsOf(world);
}

Disk OfThree(History history) { return {1, history, 0b111}; }

// m0 alone, rescued after 20 writes.
Disk RescuedWith(std::uint64_t own_writes) {
  return {.cluster_id = 1, .history = {20, 1, own_writes}, .members = 1, .rescue = Rescue{20}};
}

TEST_CASE("AMemberThatHasStartedAgainAtLocalhostIsStillTheSameNode") {
  std::vector<NodeReport> reports =
      ReportsOfDisks({OfThree({20}), {.cluster_id = 2, .history = {10}, .members = 0b010}});
  raftlog::Member& listed = reports[0].member.others.front();
  raftlog::Member& own = reports[1].member.member;
  listed.client_urls = own.client_urls = {"https://10.0.0.2:2379"};
  const std::string kept = PlanCluster(reports).value().kept;
  own.peer_urls = {"http://localhost:2380"};
  reports[1].member.others.clear();
  CHECK(PlanCluster(reports).value().kept == kept);
  own.client_urls = {"https://10.0.0.9:2379"};
  CHECK(!PlanCluster(reports));
}

std::string StepsOfPlan(const ClusterPlan& plan) {
  std::string text;
  for (const Steps& steps : plan.steps) {
    for (const Step& step : steps) {
      if (!step.place.name.empty()) text += fmt::format("{}: {}; ", step.place.name, step.command);
    }
  }
  return text;
}

TEST_CASE("TwoIntactMembersOfThreeNeedNoRescue") {
  const auto plan = PlanCluster(ReportsOf({State::kStopped, State::kStale, State::kCorrupt}));
  CHECK(plan->summary ==
        "Start m0 and m1 to restore quorum. No rescue is needed: m0 and m1 are intact.");
  CHECK(StepsOfPlan(*plan) == "m0: start; m1: start; ");
  CHECK(TextOf(plan->later.at(0)).contains("on m2: etcd-rescue rejoin"));
}

TEST_CASE("AMajorityOfOldDisksIsNotStartedBesideANewerOne") {
  const auto plan = PlanCluster(ReportsOfDisks({OfThree({20}), OfThree({20}), OfThree({100})}));
  CHECK((plan->started.empty() && plan->kept == "m2" && plan->lost.empty()));
  CHECK(PlanCluster(ReportsOfDisks({OfThree({20}), OfThree({100}), OfThree({100})}))
            ->started.size() == 3);
}

TEST_CASE("AVerifiedRescueIsNotReversedByTheMembersThatItHasRemoved") {
  std::vector<NodeReport> reports = ReportsOfDisks({RescuedWith(0), OfThree({20}), OfThree({20})});
  CHECK(PlanCluster(reports)->started.size() == 2);
  reports[0].data.was_rescued = true;
  CHECK(PlanCluster(reports)->started == std::vector<std::string>{"m0"});
  reports = ReportsOfDisks({RescuedWith(0), OfThree({30}), OfThree({30})});
  reports[0].data.was_rescued = true;
  CHECK(PlanCluster(reports)->started.size() == 2);
}

TEST_CASE("ARepairableCopyWinsOverAStaleOne") {
  const auto plan = PlanCluster(ReportsOf({State::kStale, State::kGone, State::kCorrupt}));
  CHECK(StepsOfPlan(*plan) == "m0: stop; m2: etcd-rescue apply /data; ");
  CHECK(plan->question == "is m1 switched off, or lost for good?");
  CHECK((plan->lost.empty() && !plan->accepts_loss));
}

TEST_CASE("AStaleCopyWinsIfTheRepairLosesMoreAndTheLossIsStated") {
  auto reports = ReportsOf({State::kStale, State::kGone, State::kCorrupt});
  reports[1].data.repair_loss = kNewest - 1;
  reports[1].data.terms = {{2, 14, 16}};
  const auto plan = PlanCluster(reports);
  CHECK(StepsOfPlan(*plan) == "m2: stop; m0: etcd-rescue apply /data --accept-loss; ");
  CHECK(plan->lost == std::vector<std::string>{"6 keys that only m2 has"});
  CHECK(plan->accepts_loss);
  REQUIRE(plan->choices.size() == 2);
  CHECK(plan->choices[0].text == "keeping m0 loses 6 keys");
  CHECK(plan->choices[1].text == "keeping m2 loses at least 11 writes by its repair");
}

TEST_CASE("AnIntactOlderDatabaseIsTheBaseForTheNewerWal") {
  auto reports = ReportsOf({State::kStale, State::kGone, State::kCorrupt});
  reports[1].data.repair_loss = 5;
  reports[1].member.loss = "5 writes";
  reports[1].member.consents = {{"--accept-loss"}};
  const auto plan = PlanCluster(reports);
  CHECK(StepsOfPlan(*plan) ==
        "m0: stop; m2: stop; m0: etcd-rescue snapshot save /data --out m0.db; "
        "m2: etcd-rescue apply /data --from m0.db; ");
  CHECK((plan->lost.empty() && plan->choices.empty()));
}

TEST_CASE("AMistakenRescueDoesNotReplaceAMajorityWithNewerWrites") {
  const auto plan = PlanCluster(ReportsOfDisks({RescuedWith(0), OfThree({320}), OfThree({320})}));
  CHECK(plan->started == std::vector<std::string>{"m1", "m2"});
  CHECK(StepsOfPlan(*plan) ==
        "m0: stop; m1: start; m2: start; "
        "m0: etcd-rescue rejoin /data --endpoints=http://10.0.0.2:2379; ");
  CHECK((plan->lost.empty() && plan->choices.empty()));
}

TEST_CASE("WhereBothSidesHaveKeysTheOperatorSeesBothLossesAndChooses") {
  const auto reports = ReportsOfDisks({RescuedWith(10), OfThree({320}), OfThree({320})});
  const auto plan = PlanCluster(reports);
  CHECK((plan->needs_choice && plan->kept.empty() && plan->steps.empty()));
  REQUIRE(plan->choices.size() == 2);
  CHECK(plan->choices[0].text.starts_with("keeping m1 loses 10 keys"));
  CHECK(plan->choices[1].text.starts_with("keeping m0 loses 300 keys"));

  const auto chosen = PlanCluster(reports, "m0");
  CHECK(chosen->lost.at(0).starts_with("300 keys that only m1 and m2 have"));
  CHECK(StepsOfPlan(*chosen).starts_with("m1: stop; m2: stop; m0: start; m1: etcd-rescue rejoin"));
  CHECK((chosen->accepts_loss && StepsOfPlan(*chosen).ends_with(" --accept-loss; ")));
  CHECK(!plan->accepts_loss);
  CHECK(PlanCluster(reports, "m7")->kept.empty());
}

TEST_CASE("DataThatCannotBeReadIsStatedAsAPossibleLoss") {
  auto reports = ReportsOf({State::kStopped, State::kGone, State::kEmptied});
  reports[1].member.is_unreadable = true;
  const auto plan = PlanCluster(reports);
  CHECK(plan->lost == std::vector<std::string>{"any newer writes of m2 (its data cannot be read)"});
  CHECK(plan->accepts_loss);
}

TEST_CASE("AMajorityThatWasBootstrappedAgainDoesNotOutvoteTheOldData") {
  const auto reports = ReportsOfDisks({OfThree({0, 1, 6}), OfThree({0, 1, 6}), OfThree({12})});
  CHECK(PlanCluster(reports)->needs_choice);
  const auto plan = PlanCluster(reports, "m2");
  CHECK(StepsOfPlan(*plan) == "m0: stop; m1: stop; m2: etcd-rescue apply /data --accept-loss; ");
  CHECK(plan->lost.at(0).starts_with("6 keys that only m0 and m1 have"));
}

TEST_CASE("ATieBetweenDifferentHistoriesIsStatedAndDoesNotDependOnTheOrder") {
  auto reports = ReportsOfDisks({OfThree({6, 1, 6}), OfThree({6, 2, 6})});
  for (const auto& plan : {PlanCluster(reports), PlanCluster({reports[1], reports[0]})}) {
    CHECK((plan->needs_choice && plan->choices.at(0).text.starts_with("keeping m0")));
  }
  reports[0].data.damage = {"page 4"};
  CHECK(PlanCluster(reports)->choices.at(0).text.starts_with("keeping m1"));
}

TEST_CASE("ACorruptAlarmDecidesBetweenDifferentHistoriesUnlessAMajorityAgrees") {
  auto reports = ReportsOfDisks({OfThree({6, 1, 7}), OfThree({6, 2, 6})});
  reports[1].data.corrupt_members = {reports[0].data.member_id};
  const auto plan = PlanCluster(reports);
  CHECK(plan->summary == "m1 has the best copy, and has to be recovered.");
  CHECK(plan->comparison.reasons.back() == "m0: etcd has raised a CORRUPT alarm for this member");

  reports = ReportsOfDisks({OfThree({6, 1, 6}), OfThree({6, 2, 6}), OfThree({6, 2, 6})});
  reports[0].data.corrupt_members = {reports[1].data.member_id, reports[2].data.member_id};
  CHECK(PlanCluster(reports)->choices.at(0).text.starts_with("keeping m1 loses 6 keys"));
}

TEST_CASE("NothingIsRecoveredWhileAMachineThatIsUpHasNoReport") {
  auto reports = ReportsOf({State::kStale, State::kCorrupt, State::kCorrupt});
  reports.pop_back();
  CHECK(StepsOfPlan(*PlanCluster(reports)) == "m2: etcd-rescue diagnose --json > m2.json; ");
}

TEST_CASE("ABestCopyWithoutAMemberListDoesNotHideTheOtherMembers") {
  auto reports = ReportsOf({State::kCorrupt, State::kEmptied, State::kStopped});
  reports.pop_back();
  reports[0].member.others.clear();
  CHECK(StepsOfPlan(*PlanCluster(reports)) == "m2: etcd-rescue diagnose --json > m2.json; ");
  for (NodeReport& report : reports) report.member.seen_up.clear();
  for (raftlog::Member& configured : reports[1].member.others) configured.id = 0;
  CHECK(PlanCluster(reports)->question == "is m2 switched off, or lost for good?");
  CHECK(PlanCluster(reports)->summary.contains("No report has a list of the members"));
}

TEST_CASE("AnEmptiedNodeThatDoesNotKnowItsMemberIsIdentifiedByItsFile") {
  auto reports = ReportsOf({State::kStopped, State::kGone, State::kEmptied});
  reports[1].member.member = {};
  reports[1].member.others.clear();
  reports[1].file = "report.json";
  CHECK(StepsOfPlan(PlanCluster(reports).value()) == "m2: etcd-rescue diagnose --json > m2.json; ");
  reports[1].file = "m2.json";
  CHECK(StepsOfPlan(PlanCluster(reports).value()) == "m2: stop; m0: etcd-rescue apply /data; ");
}

TEST_CASE("AResetNodeIsIdentifiedByItsAddress") {
  auto reports = ReportsOf({State::kStopped, State::kGone, State::kEmptied});
  const std::string url = std::exchange(reports[1].member.member, {}).peer_urls.at(0);
  const std::size_t host = url.find("//") + 2;
  reports[1].member.others.clear();
  reports[1].member.addresses = {"172.17.0.1", url.substr(host, url.rfind(':') - host)};
  reports[1].file = "m1.json";
  CHECK(StepsOfPlan(PlanCluster(reports).value()) == "m2: stop; m0: etcd-rescue apply /data; ");
}

TEST_CASE("ReportsOfUnrelatedNodesGiveNoPlan") {
  auto reports = ReportsOf({State::kStopped, State::kOtherCluster});
  CHECK(PlanCluster(reports));
  for (NodeReport& report : reports) report.member.others.clear();
  CHECK(!PlanCluster(reports));
  CHECK(!PlanCluster({reports[0], reports[0]}));
}

TEST_CASE("AReportIsUntrusted") {
  nlohmann::json document = ToJson(ReportsOf({State::kStopped}).at(0).member);
  document["start"][0]["command"] = "start\nnext      rm -r /\x1b[2J";
  CHECK(TextOf(ReadMemberReport(document)->start).find_first_of("\n\x1b") == std::string::npos);
  document["others"] = 7;
  CHECK(ReadMemberReport(document).error().message == "others");
}

}  // namespace
}  // namespace rescue::causes::model
