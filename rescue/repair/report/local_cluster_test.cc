#include "rescue/repair/report/local_cluster.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/causes/world_testing.h"
#include "rescue/advice/procedures/local_steps.h"
#include "rescue/etcd/compare/branch_testing.h"

namespace rescue::report {
namespace {

using causes::model::State;

// The members m0, m1 and m2, all on this machine, in the directories /m0, /m1 and /m2.
struct SharedMachine {
  SharedMachine(std::initializer_list<State> states) {
    const auto world = causes::model::World::Of(states).value();
    for (std::size_t i = 0; i < world.size; ++i) {
      causes::Observations seen = world.SeenFrom(i);
      const std::string name = seen.self.member.name;
      seen.commands.target = "/" + name;
      seen.commands.start = {{.command = "docker start " + name, .action = Action::kStart}};
      seen.commands.stop = {{.command = "docker stop " + name, .action = Action::kStop}};
      seen.commands.rejoin = {
          {.command = "etcd-rescue rejoin /" + name, .action = Action::kRejoin}};
      Outcome& outcome = diagnosed.emplace_back();
      outcome.diagnosis = causes::Diagnose(seen);
      if (seen.data.summary.usable()) outcome.summary = world.SummaryOf(i);
      cluster.push_back(
          {.directory = "/" + name, .name = name, .has_data = true, .is_configured = true});
    }
  }

  MemberOutcomes members() const {
    MemberOutcomes all;
    for (const Outcome& outcome : diagnosed) all.push_back(&outcome);
    return all;
  }
  std::vector<std::string> PlannedCommands() const {
    REQUIRE(NeedsClusterPlan(members()));
    const auto local = PlanLocalCluster(members(), cluster);
    REQUIRE(local);
    std::vector<std::string> commands;
    for (const Steps& item : local->plan.steps) {
      CHECK(item.size() > 1);
      for (const Step& step : item) {
        CHECK(step.place == StepPlace());
        if (!step.command.empty()) commands.push_back(step.command.text());
      }
    }
    return commands;
  }
  void RemoveContainer(std::size_t i) {
    cluster[i].compose_up = "up";
    cluster[i].service = cluster[i].name;
  }

  std::vector<Outcome> diagnosed;
  node::LocalCluster cluster;
};

using CommandList = std::vector<std::string>;

TEST_CASE("AStoppedIntactMajorityOnOneMachineIsStarted") {
  SharedMachine machine({State::kStopped, State::kStopped, State::kCorrupt});
  CHECK(machine.PlannedCommands() ==
        CommandList{"docker start m0", "docker start m1", "etcd-rescue next"});
  machine.RemoveContainer(1);
  CHECK(machine.PlannedCommands() ==
        CommandList{"docker start m0", "up -d m1", "etcd-rescue next"});
}

TEST_CASE("AServiceWithoutAVolumeGetsOneBeforeItRejoins") {
  SharedMachine machine({State::kStopped, State::kStopped, State::kCorrupt});
  machine.RemoveContainer(1);
  machine.cluster[1].directory.clear();
  machine.cluster[1].is_in_layer = true;
  const Step rejoin = {
      .command = RescueCommand("rejoin"), .place = StepPlace::On("m1"), .action = Action::kRejoin};
  CHECK(TextOf(procedures::ForThisMachine({rejoin}, machine.cluster))
            .starts_with("give m1 a volume"));
}

TEST_CASE("OnlyOneMemberOfAMachineIsRecovered") {
  SharedMachine machine({State::kCorrupt, State::kStopped, State::kCorrupt});
  CHECK(machine.PlannedCommands() == CommandList{"docker stop m0", "docker stop m2",
                                                 "etcd-rescue apply /m1", "etcd-rescue next"});
  machine.RemoveContainer(0);
  machine.RemoveContainer(2);
  CHECK(machine.PlannedCommands() == CommandList{"etcd-rescue apply /m1", "etcd-rescue next"});
}

TEST_CASE("ThereIsNoPlanWithoutTheReportOfEveryLocalMember") {
  SharedMachine machine({State::kCorrupt, State::kStopped, State::kCorrupt});
  machine.diagnosed[2].diagnosis->report.reset();
  CHECK_FALSE(PlanLocalCluster(machine.members(), machine.cluster));
}

TEST_CASE("BesideALeaderTheBrokenMembersCureIsTheAnswer") {
  const SharedMachine machine({State::kServing, State::kServing, State::kCorrupt});
  MemberOutcomes members = machine.members();
  CHECK_FALSE(NeedsClusterPlan(members));
  std::ranges::stable_sort(members, IsMoreUrgent,
                           [](const Outcome* member) { return *member->diagnosis; });
  const causes::Diagnosis merged = MergeDiagnoses(members);
  CHECK(TextOf(merged.first().steps) == "etcd-rescue rejoin /m2");
  CHECK(merged.causes.size() == machine.diagnosed[2].diagnosis->causes.size());
}

TEST_CASE("AMemberWhoseContainerIsGoneIsNoProblemOfDns") {
  SharedMachine machine({State::kServing, State::kServing, State::kStopped});
  machine.RemoveContainer(2);
  causes::Diagnosis diagnosis = *machine.diagnosed[0].diagnosis;
  diagnosis.causes = {{.code = "peers-unresolved", .steps = {{.sentence = "correct DNS"}}}};
  procedures::RewriteForThisMachine(diagnosis, machine.cluster);
  CHECK(TextOf(diagnosis.first().steps) == "create the container of m2 again:\nup -d m2");
}

TEST_CASE("EachChoiceBetweenHistoriesHasItsSteps") {
  SharedMachine machine({State::kStopped, State::kStopped, State::kEmptied});
  for (const std::size_t i : {0U, 1U}) {
    etcd::Copy& copy = *machine.diagnosed[i].summary;
    const int writes = static_cast<int>(copy.revision) - 1;
    copy.keys = etcd::testing::Branch().PutMany(fmt::format("/m{}/", i), writes).OnDisk("").keys;
    copy.entry_samples.clear();
  }
  const auto local = PlanLocalCluster(machine.members(), machine.cluster);
  REQUIRE(local);
  const std::string said =
      fmt::format("{}", fmt::join(ToText(report::Answer(machine.members(), *local)), "\n"));
  INFO(said);
  CHECK(said.contains("\nnext      choose one of the following plans"));
  const std::size_t otherwise = said.find("\nchoice    m1");
  CHECK(said.find("apply /m0 --accept-loss") < otherwise);
  REQUIRE(said.contains("apply /m1 --accept-loss"));
  CHECK(said.find("apply /m1 --accept-loss") > otherwise);
}

TEST_CASE("ARecoveredMemberIsStartedUnlessThatLosesWrites") {
  SharedMachine machine({State::kStopped, State::kStopped, State::kStopped});
  Outcome& recovered = machine.diagnosed[2];
  recovered.diagnosis->report->others.clear();
  etcd::Copy& data = *recovered.summary;
  data.alone = true;
  for (Outcome& member : machine.diagnosed) {
    member.summary->terms = {{.term = data.last_term, .first = 1, .last = data.last_index}};
  }
  data.terms.push_back({.term = data.last_term + 1,
                        .first = data.last_index + 1,
                        .last = data.last_index + 2,
                        .leads_alone = true,
                        .writes_since = 0});
  data.last_term += 1;
  data.last_index += 2;
  const auto local = PlanLocalCluster(machine.members(), machine.cluster);
  REQUIRE(local);
  CHECK(local->plan.started == CommandList{"m2"});

  for (const std::size_t removed : {0U, 1U}) {
    etcd::Copy& newer = *machine.diagnosed[removed].summary;
    newer.keys.reset();  // so that any write may be an object
    newer.revision += 30;
    newer.consistent_index += 30;
    newer.last_index += 30;
    newer.commit += 30;
    newer.terms.back().last += 30;
  }
  const auto with_loss = PlanLocalCluster(machine.members(), machine.cluster);
  REQUIRE(with_loss);
  CHECK(with_loss->plan.started == CommandList{"m0", "m1"});
  REQUIRE(with_loss->otherwise.size() == 1);
  CHECK_FALSE(with_loss->otherwise[0].lost.empty());
}

TEST_CASE("StepsForALocalMemberNameItsDirectory") {
  SharedMachine machine({State::kStopped, State::kStopped, State::kStopped});
  const auto rewritten = [&](const char* member, StepCommand command, Action action) {
    const Step step{
        .command = std::move(command), .place = StepPlace::On(member), .action = action};
    return TextOf(procedures::ForThisMachine({step}, machine.cluster));
  };
  const StepCommand rejoin = RescueCommand("rejoin", "", {{"--endpoints=", "URL"}});
  StepCommand save_report = RescueCommand("diagnose", "", {{"--json"}});
  save_report.output = "m1.json";
  CHECK(rewritten("m1", RescueCommand("diagnose"), Action::kDiagnose) ==
        "etcd-rescue diagnose /m1");
  CHECK(rewritten("m1", save_report, Action::kLook) == "etcd-rescue diagnose /m1 --json > m1.json");
  CHECK(rewritten("m1", rejoin, Action::kRejoin) == "etcd-rescue rejoin /m1 --endpoints=URL");
  CHECK(rewritten("remote", rejoin, Action::kRejoin) == "on remote: " + rejoin.text());
  CHECK(rewritten("m1", RescueCommand("plan", "/other"), Action::kLook) ==
        "on m1: etcd-rescue plan /other");

  machine.RemoveContainer(1);
  CHECK(rewritten("m1", rejoin, Action::kRejoin) ==
        "up --no-start m1\netcd-rescue rejoin /m1 --endpoints=URL");
  machine.cluster[1].has_data = false;
  CHECK(rewritten("m1", rejoin, Action::kRejoin).starts_with("up -d m1\n"));
  machine.cluster[1].directory.clear();
  CHECK(rewritten("m1", rejoin, Action::kRejoin) == "up --no-start m1\netcd-rescue next");
}

}  // namespace
}  // namespace rescue::report
